package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.net.Urls;
import dev.quorate.restore.adopted.ServerSettings;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Derives the settings of a client from the settings of an etcd server.
final class DiscoveredSpec {
    private final ServerSettings settings;
    private final MachineFiles files;
    private final Function<Path, Optional<Path>> hostPath;
    private final List<String> notes = new ArrayList<>();

    /// @param hostPath translates the paths in the settings
    DiscoveredSpec(
            ServerSettings settings, MachineFiles files, Function<Path, Optional<Path>> hostPath) {
        this.settings = settings;
        this.files = files;
        this.hostPath = hostPath;
    }

    /// Returns etcd's directories, as far as they exist outside a container.
    NodeLayout layout(Optional<String> supervisor) {
        Path data =
                Path.of(
                        settings.get("data-dir")
                                .orElse(settings.get("name").orElse("default") + ".etcd"));
        Optional<Path> wal =
                settings.get("wal-dir")
                        .map(Path::of)
                        .filter(path -> !path.equals(data.resolve("member/wal")));
        return NodeLayout.of(supervisor, hostPath.apply(data), wal.flatMap(hostPath));
    }

    EtcdDiscovery.Found derive(
            InstallationKind installation,
            Optional<String> unit,
            NodeLayout layout,
            String source) {
        var listening = settings.urls("listen-client-urls");
        if (listening.isEmpty()) {
            throw AdoptionErrors.badInput(
                    ErrorCode.DISCOVERY_FAILED,
                    source + " has no HTTP or HTTPS client URL",
                    Remedy.check("add a TCP address to etcd's --listen-client-urls"));
        }
        var secure = listening.stream().filter(url -> url.getScheme().equals("https")).toList();
        var candidates =
                (secure.isEmpty() ? listening : secure).stream().flatMap(this::addresses).toList();
        var url = candidates.getFirst();
        Optional<Path> ca = Optional.empty();
        Optional<ClientCertificate> client = Optional.empty();
        if (!secure.isEmpty()) {
            var server = file("cert-file");
            if (server.isPresent() && !(files instanceof SshFiles)) {
                url = covered(server.get(), candidates).orElse(url);
            }
            ca =
                    file("trusted-ca-file")
                            .or(() ->
                                    server.flatMap(file ->
                                            Stream.of("ca.crt", "ca.pem")
                                                    .map(file::resolveSibling)
                                                    .filter(files::isVisible)
                                                    .findFirst()));
            if (ca.isEmpty()) {
                notes.add(
                        "found no CA file, so the CAs of this machine are used; override with"
                                + " --cacert");
            }
            if (settings.requiresClientCertificate()) {
                client = server.flatMap(this::clientCertificate);
            }
        }
        return new EtcdDiscovery.Found(
                new AdoptedAccess(List.of(url), ca, client, Optional.empty(), installation)
                        .withInstallation(installation, unit)
                        .withLayout(layout),
                source,
                notes,
                settings.get("name"),
                advertised(url.getScheme()));
    }

    private Optional<URI> advertised(String scheme) {
        return settings.urls("advertise-client-urls").stream()
                .filter(url ->
                        url.getScheme().equals(scheme)
                                && !Urls.host(url)
                                        .matches("localhost|127\\..*|0\\.0\\.0\\.0|\\[::1?]"))
                .map(url -> URI.create(scheme + "://" + Endpoint.of(url)))
                .findFirst();
    }

    private Optional<Path> file(String name) {
        var configured = settings.get(name).map(Path::of);
        var found = configured.flatMap(hostPath);
        if (configured.isPresent() && found.isEmpty()) {
            notes.add(
                    "etcd's --%s %s is missing or inaccessible on this host"
                            .formatted(name, configured.get()));
        }
        return found;
    }

    /// Returns the URLs that may reach a listener, starting with the most direct one.
    private Stream<URI> addresses(URI listen) {
        var advertised =
                settings.urls("advertise-client-urls").stream()
                        .filter(url ->
                                url.getScheme().equals(listen.getScheme())
                                        && Urls.port(url) == Urls.port(listen))
                        .map(Urls::host);
        var hosts =
                switch (Urls.host(listen)) {
                    case "0.0.0.0", "[::]" ->
                            Stream.concat(Stream.of("127.0.0.1", "localhost", "[::1]"), advertised);
                    case "127.0.0.1", "[::1]" -> Stream.of(Urls.host(listen), "localhost");
                    case "localhost" -> Stream.of("localhost", "127.0.0.1");
                    default -> Stream.concat(Stream.of(Urls.host(listen)), advertised);
                };
        return hosts.map(host ->
                URI.create(
                        "%s://%s:%d"
                                .formatted(listen.getScheme(), host, Endpoint.of(listen).port())));
    }

    private Optional<URI> covered(Path serverCertificate, List<URI> candidates) {
        try {
            var certificate = Tls.certificates(serverCertificate).getFirst();
            return candidates.stream()
                    .filter(url -> Tls.covers(certificate, Endpoint.of(url).address()))
                    .findFirst();
        } catch (IOException | OperatorException e) {
            notes.add("cannot check the names in the server certificate: " + e.getMessage());
            return Optional.empty();
        }
    }

    /// Finds a client certificate, preferably the one that installers put next to the server's.
    private Optional<ClientCertificate> clientCertificate(Path server) {
        var kubespray =
                server.getFileName().toString().replaceFirst("^member-(.*)\\.pem$", "admin-$1");
        return Stream.of(
                        pair(server, "healthcheck-client.crt", "healthcheck-client.key"),
                        pair(server, kubespray + ".pem", kubespray + "-key.pem"),
                        pair(server, "client.crt", "client.key"))
                .filter(pair -> files.isVisible(pair.certFile()) && files.isVisible(pair.keyFile()))
                .findFirst()
                .or(() -> {
                    if (files instanceof SshFiles) {
                        // The server's key must not leave its node.
                        notes.add("found no client certificate; pass --cert and --key");
                        return Optional.empty();
                    }
                    notes.add(
                            "found no client certificate, so the server's is used; override with"
                                    + " --cert and --key");
                    return file("key-file").map(key -> new ClientCertificate(server, key));
                });
    }

    private static ClientCertificate pair(Path server, String certificate, String key) {
        return new ClientCertificate(
                server.resolveSibling(certificate), server.resolveSibling(key));
    }
}
