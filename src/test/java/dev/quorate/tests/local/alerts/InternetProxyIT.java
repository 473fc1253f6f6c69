package dev.quorate.tests.local.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.ServerCertificate;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests which requests besides those to a store follow the proxy variables.
class InternetProxyIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @AutoClose private final Receiver internal = new Receiver();
    @TempDir Path directory;

    @AutoClose private RecordingProxy proxy;
    @AutoClose private Receiver internet;
    private ServerCertificate certificate;

    InternetProxyIT() throws IOException {}

    @BeforeEach
    void startInternet() throws Exception {
        certificate = ServerCertificate.selfSigned(directory, "ip:127.0.0.1");
        var server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(certificate.context()));
        internet = new Receiver(server);
        proxy = new RecordingProxy(server.getAddress().getPort());
        String url = "https://" + internet.address();
        Files.writeString(
                quorate.stateRoot().resolve("daemon.yaml"),
                """
                notifications:
                  - slack: {url: "%s/slack"}
                  - webhook: {url: "%s"}
                  - alertmanager: {urls: ["%s"]}
                heartbeat: {url: "%s/ping", every: 1s}
                """
                        .formatted(url, internal.url("/hook"), internal.url(""), url));
    }

    /// A heartbeat also shows that the daemon has probed and backed up the cluster.
    @Test
    void daemonSendsOnlySlackAndTheHeartbeatThroughTheProxy() throws Exception {
        quorate.create("prod", 1, "3.6.18");
        quorate.succeed("cluster", "pause", "prod", "--reason", "test", "--yes");

        quorate.startThrough(withProxy(proxy.url()), "daemon", "run", "--listen", "off");

        await().atMost(Receiver.DEADLINE)
                .untilAsserted(() -> {
                    assertThat(internet.wasCalled("/slack")).isTrue();
                    assertThat(internet.wasCalled("/ping")).isTrue();
                    assertThat(internal.wasCalled("/hook")).isTrue();
                    assertThat(internal.wasCalled("/api/v2/alerts")).isTrue();
                });
        int calls = internet.calls("/slack").size() + internet.calls("/ping").size();
        assertThat(proxy.requests())
                .containsOnly("CONNECT %s HTTP/1.1".formatted(internet.address()))
                .as("a challenge and a login for each call")
                .hasSizeGreaterThanOrEqualTo(2 * calls);
    }

    @Test
    void notifyTestNamesAProxyThatRefusesThePassword() throws Exception {
        var wrong = withProxy("http://ops:s3cret@" + proxy.address());

        var run = quorate.startThrough(wrong, "daemon", "notify-test").await().expect(1);

        assertThat(run.out())
                .containsSubsequence(
                        "407", proxy.address() + " (from https_proxy)", "delivered", "delivered");
        assertThat(run.out() + run.err()).doesNotContain("s3cret");
        assertThat(proxy.requests()).as("the password is tried once").hasSize(2);
    }

    private List<String> withProxy(String address) {
        return List.of(
                "env",
                "https_proxy=" + address,
                "http_proxy=" + address,
                "no_proxy=",
                "SSL_CERT_FILE=" + certificate.pemFile());
    }
}
