package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.spec.AdoptedAccess;

import org.junit.jupiter.api.Test;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class ClientConfigTest {
    private static final List<URI> URLS =
            List.of(
                    URI.create("https://192.0.2.11:2379"),
                    URI.create("https://[2001:db8::12]:2379"));
    private static final ClientCredentials TLS =
            ClientCredentials.mutualTls(
                    Path.of("/own/ca"), Path.of("/own/cert"), Path.of("/own/key"));

    @Test
    void usesCertificatesOfTheGivenDirectory() {
        var config = new ClientConfig("prod", URLS, TLS, Optional.of(Path.of("/tls")), "*:2379");

        assertThat(config.kubeApiserver().lines())
                .containsExactly(
                        "--etcd-servers=https://192.0.2.11:2379,https://[2001:db8::12]:2379",
                        "--etcd-cafile=/tls/ca.pem",
                        "--etcd-certfile=/tls/cert.pem",
                        "--etcd-keyfile=/tls/key.pem");
        assertThat(config.haproxy()).contains("ca-file /tls/ca.pem crt /tls/client.pem");
    }

    @Test
    void keepsBracketsAroundIpv6Addresses() {
        var config = new ClientConfig("prod", URLS, TLS, Optional.empty(), "[::]:2379");

        assertThat(config.haproxy())
                .contains("server 2001:db8::12:2379 [2001:db8::12]:2379")
                .doesNotContain("httpchk", "/own");
        assertThat(config.nginx()).contains("server [2001:db8::12]:2379;", "listen [::]:2379;");
        assertThat(config.prometheus()).contains("- '[2001:db8::12]:2379'", "key_file: '/own/key'");
    }

    @Test
    void omitsTlsSettingsForPlainHttp() {
        var urls = List.of(URI.create("http://etcd-1.example.com:2379"));
        var plain =
                ClientCredentials.of(
                        new AdoptedAccess(
                                urls,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                AdoptedAccess.InstallationKind.OTHER));
        var config = new ClientConfig("prod", urls, plain, Optional.empty(), "*:2379");

        assertThat(config.kubeApiserver())
                .isEqualTo("--etcd-servers=http://etcd-1.example.com:2379\n");
        assertThat(config.prometheus()).contains("scheme: http\n").doesNotContain("tls_config");
        assertThat(config.haproxy()).contains("httpchk").doesNotContain("ssl");
    }
}
