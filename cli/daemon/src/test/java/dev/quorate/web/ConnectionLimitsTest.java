package dev.quorate.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.app.access.Credentials;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.web.ClientConnections.Timeouts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;

/// Attacks the server through real sockets. Only the timeout under test is short, so no other
/// timeout can close a connection.
class ConnectionLimitsTest {
    private static final Duration SHORT = Duration.ofMillis(200);
    private static final Duration LONG = Duration.ofHours(1);
    private static final Timeouts NO_TIMEOUTS = new Timeouts(LONG, LONG, LONG);
    private static final String UNFINISHED_HEADER = "GET /healthz HTTP/1.1\r\nX-Padding: ";

    /// The header of a TLS handshake record of 4,097 bytes.
    private static final String UNFINISHED_HANDSHAKE = "\026\003\001\020\001";

    @TempDir static Path root;
    private static KeyPairDirectory pair;

    private final List<Socket> clients = new ArrayList<>();
    private final Semaphore slowStarted = new Semaphore(0);
    private final CountDownLatch slowReleased = new CountDownLatch(1);

    @SuppressWarnings("NullAway.Init") // Each test starts a server with its own timeouts.
    private WebServer server;

    @BeforeAll
    static void issueCertificate() throws IOException {
        var validity = new ClusterPki.Validity(Duration.ofDays(30), Duration.ofDays(1));
        ClusterPki.create(root.resolve("pki"), "web", validity, Instant.now());
        pair =
                ClusterPki.open(root.resolve("pki"))
                        .issueMember(
                                "web",
                                List.of(new AlternativeName.Dns("localhost")),
                                Duration.ofDays(1),
                                Instant.now())
                        .server();
    }

    @AfterEach
    void stop() throws IOException {
        slowReleased.countDown();
        server.close();
        for (Socket client : clients) {
            client.close();
        }
    }

    @Test
    void disconnectsClientsThatSendLargeUnfinishedHeaders() throws IOException {
        serve(NO_TIMEOUTS);
        String attack = UNFINISHED_HEADER + "a".repeat(300_000);
        for (int i = 0; i < 2 * WebServer.MAX_CONNECTIONS; i++) {
            Socket client = connect("");
            try {
                write(client, attack);
            } catch (SocketException reset) {
                // The server has not waited for the rest.
            }
            assertThat(readUntilClosed(client)).contains(" 431 ");
        }

        assertThat(get("/healthz")).endsWith("ok\n");
    }

    @Test
    void limitsTheRequestLineAndTheSumOfHeadersAlsoWithTls() throws IOException {
        serve(NO_TIMEOUTS);
        assertThat(get("/healthz?" + "a".repeat(8000))).endsWith("ok\n");
        assertThat(get("/healthz?" + "a".repeat(8200))).contains(" 414 ");

        try (Socket client = TestSockets.of(pair).createSocket(connect(""), "localhost", 0, true)) {
            write(client, UNFINISHED_HEADER + ("a".repeat(1000) + "\r\nX-Padding: ").repeat(9));
            assertThat(readUntilClosed(client)).contains(" 431 ");
        }
    }

    @ParameterizedTest(name = "{index}")
    @ValueSource(strings = {"", UNFINISHED_HEADER, UNFINISHED_HANDSHAKE})
    void closesTheOldestConnectionAboveTheLimit(String sent) throws IOException {
        serve(NO_TIMEOUTS);
        for (int i = 0; i < WebServer.MAX_CONNECTIONS; i++) {
            connect(sent);
        }

        assertThat(get("/healthz")).endsWith("ok\n");
        assertThat(readUntilClosed(clients.getFirst())).isEmpty();
        assertThat(staysOpen(clients.get(1))).isTrue();
    }

    @Test
    void disconnectsAClientThatSendsManySmallHeaders() throws IOException {
        serve(NO_TIMEOUTS);
        readResponse(connect(UNFINISHED_HEADER + "a:\r\n".repeat(100) + "\r\n"));

        assertThat(readUntilClosed(connect(UNFINISHED_HEADER + "a:\r\n".repeat(200)))).isEmpty();
    }

    @Test
    void closesASilentConnection() throws IOException {
        serve(new Timeouts(SHORT, LONG, LONG));

        assertThat(readUntilClosed(connect(""))).isEmpty();
    }

    @ParameterizedTest(name = "{index}")
    @ValueSource(strings = {UNFINISHED_HEADER, UNFINISHED_HANDSHAKE})
    void trickledBytesDoNotExtendTheTimeout(String sent) throws IOException {
        serve(new Timeouts(SHORT, LONG, LONG));

        assertClosedWhileTrickling(connect(sent));
    }

    @Test
    void closesAConnectionThatTricklesItsNextRequest() throws IOException {
        serve(new Timeouts(LONG, LONG, SHORT));
        Socket client = connect(request("/healthz"));
        readResponse(client);

        assertClosedWhileTrickling(client);
    }

    @Test
    void servesConsecutiveRequestsButRefusesPipelinedRequests() throws IOException {
        serve(NO_TIMEOUTS);
        Socket client = connect("");
        for (int i = 0; i < 50; i++) {
            write(client, request("/healthz"));
            readResponse(client);
        }

        write(client, request("/slow").repeat(2));
        assertThat(readUntilClosed(client)).isEmpty();
    }

    @Test
    void closesAConnectionThatDoesNotReadItsResponse() throws IOException {
        serve(new Timeouts(LONG, Duration.ofMillis(500), LONG));
        Socket client = connect("GET /large HTTP/1.1\r\nContent-Length: 1000000000000\r\n\r\n");
        Instant deadline = Instant.now().plusSeconds(20);

        // A write detects the close without reading the response.
        assertThatThrownBy(
                        () -> {
                            while (Instant.now().isBefore(deadline)) {
                                write(client, "a");
                            }
                        })
                .isInstanceOf(SocketException.class);
    }

    @Test
    void slowPagesDelayNoProbeAndAreNotReplaced() throws Exception {
        serve(NO_TIMEOUTS);
        startSlowRequests(WebServer.MAX_CONNECTIONS - 1);
        Socket idle = connect("");

        assertThat(get("/healthz")).endsWith("ok\n");
        assertThat(readUntilClosed(idle)).isEmpty();
        slowReleased.countDown();
        readResponse(clients.getFirst());
    }

    @Test
    void aRunningHandlerKeepsTheSlotOfItsClosedConnection() throws Exception {
        serve(new Timeouts(LONG, SHORT, LONG));
        startSlowRequests(WebServer.MAX_CONNECTIONS);
        for (Socket client : clients) {
            assertThat(readUntilClosed(client)).isEmpty();
        }

        assertThat(readUntilClosed(connect(""))).isEmpty();

        slowReleased.countDown();
        Instant deadline = Instant.now().plusSeconds(20);
        while (readUntilClosed(connect("GET /healthz HTTP/1.0\r\n\r\n")).isEmpty()) {
            assertThat(Instant.now()).as("a slot becomes free").isBefore(deadline);
        }
    }

    @Test
    void refusesAMalformedUrl() throws IOException {
        serve(NO_TIMEOUTS);

        assertThat(get("/healthz?a=%zz")).contains(" 400 ", "malformed URL");
    }

    private void serve(Timeouts timeouts) throws IOException {
        Handler ok = _ -> Response.text(200, "ok");
        Handler large = _ -> Response.of(200, "text/plain", new byte[16 << 20]);
        Handler slow =
                request -> {
                    slowStarted.release();
                    slowReleased.await();
                    return ok.handle(request);
                };
        var certificate = ServerCertificate.read(pair.certificateFile(), pair.keyFile());
        var access =
                new AccessControl(new Credentials(root, Instant::now), Optional.of(certificate));
        var routes =
                new WebServer.Routes(
                        Map.of("/healthz", ok, "/large", large, "/slow", slow),
                        access,
                        ok,
                        new RequestBudget(RequestBudget.Times.DEFAULT));
        server =
                new WebServer(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        routes,
                        timeouts);
    }

    private void startSlowRequests(int count) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            connect(request("/slow"));
        }
        slowStarted.acquire(count);
    }

    /// Closes the output before it reads the response, as netcat does.
    private String get(String target) throws IOException {
        Socket client = connect(request(target));
        client.shutdownOutput();
        return readUntilClosed(client);
    }

    private Socket connect(String sent) throws IOException {
        var client = new Socket(server.address().getAddress(), server.address().getPort());
        clients.add(client);
        client.setSoTimeout(20_000);
        write(client, sent);
        return client;
    }

    private static String request(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    }

    private static void write(Socket client, String text) throws IOException {
        client.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    private static void readResponse(Socket client) throws IOException {
        var received = new ByteArrayOutputStream();
        while (!received.toString(ISO_8859_1).endsWith("ok\n")) {
            int next = client.getInputStream().read();
            assertThat(next).as("the byte after %s", received).isNotNegative();
            received.write(next);
        }
    }

    private static String readUntilClosed(Socket client) throws IOException {
        var received = new ByteArrayOutputStream();
        try {
            client.getInputStream().transferTo(received);
        } catch (SocketException reset) {
            // A close with unread input resets the connection.
        }
        return received.toString(ISO_8859_1);
    }

    /// Gives up before a size limit or Netty's own handshake timeout of 10s applies.
    private static void assertClosedWhileTrickling(Socket client) throws IOException {
        for (int sent = 0; staysOpen(client); sent++) {
            assertThat(sent).as("trickled bytes").isLessThan(300);
            try {
                write(client, "a");
            } catch (SocketException reset) {
                return;
            }
        }
    }

    /// Waits 20 ms for a close.
    private static boolean staysOpen(Socket client) throws IOException {
        client.setSoTimeout(20);
        try {
            assertThat(readUntilClosed(client)).isEmpty();
            return false;
        } catch (SocketTimeoutException open) {
            return true;
        }
    }
}
