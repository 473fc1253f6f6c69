package dev.quorate.cli.cluster;

import dev.quorate.manager.etcd.grpc.ClientCredentials;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Renders a cluster's endpoints as the settings of a client or a load balancer. Load balancers
/// pass TLS through, because etcd identifies each client by its certificate.
///
/// @param own Quorate's credentials, which show the files that a client needs
/// @param certDir a directory with `ca.pem`, `cert.pem` and `key.pem` to use instead of these files
/// @param listen the address and port of a load balancer
record ClientConfig(
        String cluster,
        List<URI> urls,
        ClientCredentials own,
        Optional<Path> certDir,
        String listen) {
    String list() {
        return each("", url -> url + "\n");
    }

    String kubeApiserver() {
        return urls.stream()
                        .map(URI::toString)
                        .collect(Collectors.joining(",", "--etcd-servers=", "\n"))
                + setting("--etcd-cafile=%s\n", ca())
                + setting("--etcd-certfile=%s\n", cert())
                + setting("--etcd-keyfile=%s\n", key());
    }

    String prometheus() {
        var tls =
                setting("      ca_file: '%s'\n", ca())
                        + setting("      cert_file: '%s'\n", cert())
                        + setting("      key_file: '%s'\n", key());
        return """
        scrape_configs:
          - job_name: etcd-%s
            scheme: %s
        %s    static_configs:
              - targets:
        %s\
        """
                .formatted(
                        cluster,
                        urls.getFirst().getScheme(),
                        tls.isEmpty() ? "" : "    tls_config:\n" + tls,
                        each("          - ", url -> "'%s'\n".formatted(url.getAuthority())));
    }

    /// Returns a configuration for nginx. The long timeout keeps idle watches open.
    String nginx() {
        return """
        stream {
            upstream etcd-%1$s {
        %3$s    }
            server {
                listen %2$s;
                proxy_pass etcd-%1$s;
                proxy_connect_timeout 2s;
                proxy_timeout 24h;
                proxy_socket_keepalive on;
            }
        }
        """
                .formatted(
                        cluster,
                        listen,
                        each("        server ", url -> url.getAuthority() + ";\n"));
    }

    /// Checks `/health` if HAProxy has the certificates for it, and otherwise only the port.
    String haproxy() {
        var name = "etcd-" + cluster;
        var frontend =
                """
                frontend %1$s
                    mode tcp
                    bind %2$s
                    timeout client 24h
                    option clitcpka
                    default_backend %1$s
                """
                        .formatted(name, listen);
        if (own.tls() && certDir.isEmpty()) {
            return frontend
                    + backend(name, "", " check inter 2s fall 2 on-marked-down shutdown-sessions");
        }
        var tls =
                !own.tls()
                        ? ""
                        : " check-ssl verify required ca-file "
                                + ca().map(Path::toString).orElse("@system-ca")
                                + setting(
                                        " crt %s",
                                        cert().map(file -> file.resolveSibling("client.pem")));
        return frontend
                + "    # An expired check certificate or an etcd alarm fails every check.\n"
                + "    use_backend %1$s-unchecked if { nbsrv(%1$s) eq 0 }\n".formatted(name)
                + backend(
                        name,
                        "    option httpchk GET /health\n",
                        " check inter 2s fall 2 on-marked-down shutdown-sessions" + tls)
                + backend(name + "-unchecked", "", "");
    }

    private String backend(String name, String check, String serverOptions) {
        return """

        backend %s
            mode tcp
            balance roundrobin
            timeout connect 2s
            timeout server 24h
            retries %d
            option redispatch 1
        %s    default-server init-addr libc,none%s
        %s\
        """
                .formatted(
                        name,
                        urls.size(),
                        check,
                        serverOptions,
                        each(
                                "    server ",
                                url ->
                                        "%s %s\n"
                                                .formatted(
                                                        url.getAuthority()
                                                                .replaceAll("[\\[\\]]", ""),
                                                        url.getAuthority())));
    }

    private String each(String prefix, Function<URI, String> line) {
        return urls.stream().map(url -> prefix + line.apply(url)).collect(Collectors.joining());
    }

    private static String setting(String format, Optional<Path> file) {
        return file.map(format::formatted).orElse("");
    }

    private Optional<Path> ca() {
        return own.caFile().map(file -> inCertDir("ca.pem", file));
    }

    private Optional<Path> cert() {
        return own.client().map(client -> inCertDir("cert.pem", client.certFile()));
    }

    private Optional<Path> key() {
        return own.client().map(client -> inCertDir("key.pem", client.keyFile()));
    }

    private Path inCertDir(String name, Path otherwise) {
        return certDir.map(directory -> directory.resolve(name)).orElse(otherwise);
    }
}
