package dev.quorate.certs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;

import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;

class HandshakeProbeTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final String HOST = "127.0.0.1";

    @TempDir Path directory;

    private final Instant now = Instant.now();
    private final CertificateAuthority authority = Samples.authority(now);
    private final TlsCredentials server = issue(authority, Samples.LOOPBACK);
    private final TlsCredentials client = issue(authority, List.of());

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void returnsTheCertificateThatIsServed(String protocol) throws Exception {
        try (var listener = TlsServer.start(() -> server, protocol)) {
            var result = HandshakeProbe.as(client).probe(HOST, listener.port(), DEADLINE);

            assertThat(result).isEqualTo(new HandshakeResult.Completed(server.certificate()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void anonymousProbeIsRejectedButSeesServerCertificate(String protocol) throws Exception {
        try (var listener = TlsServer.start(() -> server, protocol)) {
            var result =
                    HandshakeProbe.anonymous(server.trusted())
                            .probe(HOST, listener.port(), DEADLINE);

            assertThat(result).isInstanceOf(HandshakeResult.Rejected.class);
            assertThat(result.served()).contains(server.certificate());
        }
    }

    @Test
    void clientCertificateFromOtherCaIsRejected() throws Exception {
        var foreign = issue(Samples.authority(now), List.of());
        var disguised = new TlsCredentials(foreign.chain(), foreign.key(), server.trusted());
        try (var listener = TlsServer.start(() -> server, "TLSv1.2", "TLSv1.3")) {
            var result = HandshakeProbe.as(disguised).probe(HOST, listener.port(), DEADLINE);

            assertThat(result)
                    .isInstanceOfSatisfying(
                            HandshakeResult.Rejected.class,
                            rejected -> assertThat(rejected.reason()).isNotBlank());
        }
    }

    @Test
    void doesNotBlameAClientCertificateThatTheServerNeverRequested() throws Exception {
        var context = Tls.context(Tls.keyManagers(server), Tls.trustManager(server.trusted()));
        try (var listener =
                (SSLServerSocket)
                        context.getServerSocketFactory()
                                .createServerSocket(0, 5, InetAddress.ofLiteral(HOST))) {
            listener.setEnabledProtocols(new String[] {"TLSv1.3"});
            Thread.ofVirtual().start(() -> closeAfterEachHandshake(listener));

            assertThat(HandshakeProbe.as(client).probe(HOST, listener.getLocalPort(), DEADLINE))
                    .isInstanceOfSatisfying(
                            HandshakeResult.Broken.class,
                            broken -> assertThat(broken.reason()).contains("closed"));
        }
    }

    private static void closeAfterEachHandshake(SSLServerSocket listener) {
        while (!listener.isClosed()) {
            try (var connection = (SSLSocket) listener.accept()) {
                connection.startHandshake();
            } catch (IOException _) {
                // The probe tries TLS 1.2 first.
            }
        }
    }

    @Test
    void serverFromOtherCaIsUntrustedAndCertificateIsReturned() throws Exception {
        var other = Samples.authority(now).certificate();
        try (var listener = TlsServer.start(() -> server, "TLSv1.2")) {
            var result =
                    HandshakeProbe.anonymous(List.of(other)).probe(HOST, listener.port(), DEADLINE);

            assertThat(result).isInstanceOf(HandshakeResult.Untrusted.class);
            assertThat(result.served()).contains(server.certificate());
        }
    }

    @Test
    void serverWithWrongNameIsUntrusted() throws Exception {
        var elsewhere = issue(authority, List.of(AlternativeName.parse("10.9.9.9")));
        try (var listener = TlsServer.start(() -> elsewhere, "TLSv1.2")) {
            assertThat(HandshakeProbe.as(client).probe(HOST, listener.port(), DEADLINE))
                    .isInstanceOfSatisfying(
                            HandshakeResult.Untrusted.class,
                            untrusted -> assertThat(untrusted.reason()).contains(HOST));
        }
    }

    @Test
    void expiredServerIsUntrustedAndCertificateIsReturned() throws Exception {
        var before = now.minus(Duration.ofDays(9));
        var aged = Samples.authority(before);
        var expired = aged.issue(Samples.request("m1", Duration.ofDays(1)), before);
        try (var listener = TlsServer.start(() -> expired, "TLSv1.2")) {
            assertThat(HandshakeProbe.as(expired).probe(HOST, listener.port(), DEADLINE))
                    .isInstanceOfSatisfying(
                            HandshakeResult.Untrusted.class,
                            untrusted -> {
                                assertThat(untrusted.reason()).contains("NotAfter");
                                assertThat(untrusted.served()).contains(expired.certificate());
                            });
        }
    }

    @Test
    void reportsNoTlsForPlaintextServer() throws Exception {
        try (var listener = plain("HTTP/1.1 400 Bad Request\r\n\r\n")) {
            assertThat(HandshakeProbe.as(client).probe(HOST, listener.getLocalPort(), DEADLINE))
                    .isInstanceOf(HandshakeResult.NoTls.class);
        }
    }

    @Test
    void reportsBrokenWhenServerClosesConnection() throws Exception {
        try (var listener = plain("")) {
            assertThat(HandshakeProbe.as(client).probe(HOST, listener.getLocalPort(), DEADLINE))
                    .isInstanceOf(HandshakeResult.Broken.class);
        }
    }

    @Test
    void reportsRefusedWithoutListener() throws Exception {
        // Bind the port so that no other test can listen on it.
        try (var silent = new Socket()) {
            silent.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

            assertThat(HandshakeProbe.as(client).probe(HOST, silent.getLocalPort(), DEADLINE))
                    .isInstanceOf(HandshakeResult.Refused.class);
        }
    }

    @Test
    void reportsUnreachableForUnresolvableHost() throws Exception {
        assertThat(HandshakeProbe.as(client).probe("no such host", 1, DEADLINE))
                .isInstanceOf(HandshakeResult.Unreachable.class);
    }

    @Test
    void timesOutOnUnresponsiveServer() throws Exception {
        // Connections stay in the backlog and are never accepted.
        try (var listener = new ServerSocket(0, 1, InetAddress.ofLiteral(HOST))) {
            var deadline = Duration.ofMillis(300);

            assertThat(HandshakeProbe.as(client).probe(HOST, listener.getLocalPort(), deadline))
                    .isEqualTo(new HandshakeResult.TimedOut(deadline));
        }
    }

    @Test
    void handshakesSucceedDuringRepeatedRenewal() throws Exception {
        var files = new KeyPairDirectory(directory.resolve("server"));
        files.write(server);
        int renewals = 40;
        Set<String> seen = new HashSet<>();
        try (var listener = TlsServer.start(files::read, "TLSv1.2");
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Callable<TlsCredentials> renewing =
                    () -> {
                        for (int i = 1; i < renewals; i++) {
                            files.write(issue(authority, Samples.LOOPBACK));
                        }
                        var last = issue(authority, Samples.LOOPBACK);
                        files.write(last);
                        return last;
                    };
            var renewal = threads.submit(renewing);
            var probe = HandshakeProbe.as(client);
            while (!renewal.isDone()) {
                var result = probe.probe(HOST, listener.port(), DEADLINE);
                assertThat(result).isInstanceOf(HandshakeResult.Completed.class);
                result.served().map(SerialNumbers::of).ifPresent(seen::add);
            }

            assertThat(probe.probe(HOST, listener.port(), DEADLINE))
                    .isEqualTo(new HandshakeResult.Completed(renewal.get().certificate()));
            assertThat(listener.sourceFailures()).isZero();
            assertThat(seen).hasSizeGreaterThan(1);
        }
    }

    private TlsCredentials issue(CertificateAuthority by, List<AlternativeName> names) {
        return by.issue(new CertificateRequest("m1", names, Duration.ofDays(90)), now);
    }

    /// Starts a server that sends a fixed response and closes the connection.
    private static ServerSocket plain(String answer) throws Exception {
        var listener = new ServerSocket(0, 50, InetAddress.ofLiteral(HOST));
        Callable<Void> serving =
                () -> {
                    try (var connection = listener.accept()) {
                        assertThat(connection.getInputStream().read()).isNotNegative();
                        connection
                                .getOutputStream()
                                .write(answer.getBytes(StandardCharsets.US_ASCII));
                        connection.shutdownOutput();
                        connection.getInputStream().readAllBytes();
                        return null;
                    }
                };
        Thread.ofVirtual().start(new FutureTask<>(serving));
        return listener;
    }
}
