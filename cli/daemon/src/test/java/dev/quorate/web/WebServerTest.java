package dev.quorate.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.OperatorException;
import dev.quorate.app.TestState;
import dev.quorate.app.access.Credentials;
import dev.quorate.app.access.Credentials.Kind;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

import javax.net.SocketFactory;

/// Tests login, the checks of Host and Origin, and TLS. It uses raw sockets, because the JDK's
/// client does not send an arbitrary Host header.
class WebServerTest {
    private static final String LOCAL = "Host: localhost:7380";
    private static final String NAMED = "Host: ops.test:7380";
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @TempDir Path root;
    private volatile Instant now = Instant.now();
    private Credentials credentials;
    private WebServer server;
    private SocketFactory sockets = SocketFactory.getDefault();

    private record Reply(String text) {
        int status() {
            return Integer.parseInt(text.substring(9, 12));
        }

        String header(String name) {
            var line = Pattern.compile("(?im)^" + name + ": (.*)$").matcher(text);
            return line.find() ? line.group(1) : "";
        }

        /// Returns the header with which `session.js` sends the session of a login page.
        String session() {
            var meta = Pattern.compile("name=\"session\" content=\"(.*)\"").matcher(text);
            assertThat(meta.find()).as(text).isTrue();
            return "Quorate-Session: " + meta.group(1);
        }
    }

    @BeforeEach
    void start() throws IOException {
        credentials = new Credentials(root, () -> now);
        server = serve(Optional.empty());
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"/", "/clusters/prod", "/metrics/../clusters", "/login", "/login?code="})
    void refusesRequestsWithoutLogin(String path) throws IOException {
        var reply = get(path, LOCAL);

        assertThat(reply.status()).isEqualTo(401);
        assertThat(reply.text()).contains("next:  quorate ui").doesNotContain("private");
    }

    @ParameterizedTest
    @CsvSource({
        "GET, Content-Length: 268435456, 413",
        "GET, Transfer-Encoding: chunked, 413",
        "POST, Content-Length: 268435456, 405"
    })
    void closesTheConnectionInsteadOfReadingABody(String method, String header, int status)
            throws IOException {
        try (var socket = new Socket(LOOPBACK, server.address().getPort())) {
            socket.setSoTimeout(90_000);
            String request =
                    String.join("\r\n", method + " /metrics HTTP/1.1", LOCAL, header, "", "");
            socket.getOutputStream().write(request.getBytes(UTF_8));

            var reply = new Reply(new String(socket.getInputStream().readAllBytes(), UTF_8));

            assertThat(reply.status()).isEqualTo(status);
            assertThat(reply.header("Connection")).isEqualTo("close");
        }
    }

    @Test
    void reportsApiErrorsAsJson() throws IOException {
        var reply = get("/api/v1/clusters", LOCAL, "Authorization: Bearer wrong");

        assertThat(reply.status()).isEqualTo(401);
        assertThat(reply.header("WWW-Authenticate")).isEqualTo("Bearer");
        assertThat(reply.text())
                .contains(
                        "{\"kind\":\"Error\",\"code\":\"ACCESS_DENIED\",\"reason\":\"UNAUTHENTICATED\"");
    }

    @ParameterizedTest
    @CsvSource({
        "/, text/html",
        "/login?code=used, text/html",
        "/api/v1/clusters, application/json"
    })
    void browserGetsALoginErrorAsAPageExceptFromTheApi(String path, String type)
            throws IOException {
        var reply = get(path, LOCAL, "Accept: text/html,application/xhtml+xml,*/*;q=0.8");

        assertThat(reply.status()).isEqualTo(401);
        assertThat(reply.header("Content-Type")).startsWith(type);
        assertThat(reply.header("WWW-Authenticate")).isEqualTo("Bearer");
        assertThat(reply.text()).contains("quorate ui");
    }

    @Test
    void linkBecomesASessionOnceAndTheSessionSurvivesARestart() throws IOException {
        var link = link();
        var login = get(link, LOCAL);

        assertThat(login.status()).isEqualTo(200);
        assertThat(login.header("Set-Cookie")).isEmpty();
        assertThat(login.header("Cache-Control")).isEqualTo("no-store");
        assertThat(get(link, LOCAL).text()).contains(" 401 ", "already used");

        server.close();
        server = serve(Optional.empty());
        var page = get("/", LOCAL, login.session());
        assertThat(page.text()).endsWith("private\n");
        assertThat(page.header("Content-Security-Policy"))
                .startsWith("default-src 'none'")
                .contains("frame-ancestors 'none'")
                .doesNotContain("unsafe");
        assertThat(page.header("Cache-Control")).isEqualTo("no-store");

        now = now.plus(Credentials.SESSION_LIFETIME);
        assertThat(get("/", LOCAL, login.session()).status()).isEqualTo(401);
    }

    @Test
    void onlyOneOfConcurrentLoginsSucceeds() throws Exception {
        var link = link();
        Callable<Integer> login = () -> get(link, LOCAL).status();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            assertThat(threads.invokeAll(Collections.nCopies(16, login)))
                    .extracting(Future::resultNow)
                    .containsOnly(200, 401)
                    .containsOnlyOnce(200);
        }
    }

    @Test
    void refusesAnExpiredLinkAndDeletesItsFileLater() throws IOException {
        var link = link();
        now = now.plus(Credentials.LINK_LIFETIME);

        assertThat(get(link, LOCAL).status()).isEqualTo(401);
        link();
        assertThat(files()).hasSize(1);
    }

    @Test
    void previewsAndRefusedRequestsDoNotUseUpTheLink() throws IOException {
        var link = link();

        assertThat(send("HEAD", link, LOCAL).status()).isEqualTo(403);
        assertThat(get(link, LOCAL, "Sec-Purpose: prefetch").status()).isEqualTo(403);
        assertThat(get(link, NAMED).status()).isEqualTo(403);
        assertThat(get(link, LOCAL).status()).isEqualTo(200);
    }

    @Test
    void aSecretIsValidOnlyForItsOwnUse() throws IOException {
        var link = credentials.issue(Kind.LINK, "ops", Duration.ofHours(1)).secret();
        var token = credentials.issue(Kind.TOKEN, "ops", Duration.ofHours(1)).secret();

        assertThat(get("/", LOCAL, "Authorization: Bearer " + link).status()).isEqualTo(401);
        assertThat(get("/", LOCAL, "Quorate-Session: " + link).status()).isEqualTo(401);
        assertThat(get("/login?code=" + token, LOCAL).status()).isEqualTo(401);
    }

    @Test
    void cookieOfAnEarlierVersionIsNoSession() throws IOException {
        // Such a session's secret had the form of a token's.
        String cookie = credentials.issue(Kind.TOKEN, "ops", Duration.ofHours(1)).secret();
        Path file = files().getFirst();
        Files.writeString(
                file,
                Files.readString(file).replace("TOKEN", "SESSION").replace("token", "session"));
        assertThat(credentials.list()).singleElement().matches(old -> old.kind() == Kind.SESSION);

        for (String header :
                List.of(
                        "Cookie: quorate-7380=",
                        "Quorate-Session: ",
                        "Quorate-Session: session-",
                        "Authorization: Bearer ")) {
            assertThat(get("/", LOCAL, header + cookie).status()).as(header).isEqualTo(401);
        }
    }

    @Test
    void tokenIsStoredAsAHashAndWorksUntilItIsRevoked() throws IOException {
        var token = credentials.issue(Kind.TOKEN, "ops", Duration.ofHours(1));
        var bearer = "Authorization: bearer " + token.secret();
        var other = bearer();
        for (var file : files()) {
            assertThat(file + Files.readString(file)).doesNotContain(token.secret());
            assertThat(Files.getPosixFilePermissions(file))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
        assertThat(get("/", LOCAL, bearer).status()).isEqualTo(200);

        var access =
                TestState.services(Map.of("QUORATE_HOME", root.toString()), () -> now).access();
        access.revoke(token.credential().id());
        assertThat(get("/", LOCAL, bearer).status()).isEqualTo(401);
        assertThat(get("/", LOCAL, other).status()).isEqualTo(200);

        access.revoke("all");
        assertThat(get("/", LOCAL, other).status()).isEqualTo(401);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Host: evil.test",
                "Host: localhost.evil.test:7380",
                "Host: 127.0.0.1.evil.test",
                "Host: evil.test@localhost",
                "Host: [:::]",
                "X-Forwarded-Host: localhost"
            })
    void refusesAForeignHostExceptForMetrics(String host) throws IOException {
        assertThat(get("/", host, bearer()).text()).contains(" 403 ", "Host header");
        assertThat(get("/metrics", host).status()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://evil.test", "http://localhost:3000", "null"})
    void refusesAForeignOrigin(String origin) throws IOException {
        assertThat(get("/", LOCAL, bearer(), "Origin: " + origin).text())
                .contains(" 403 ", "Origin header");
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:9999", "127.0.0.1:1234", "[::1]:8080", "localhost"})
    void worksThroughATunnelOnAnyLocalPort(String host) throws IOException {
        var session = get(link(), "Host: " + host).session();

        assertThat(get("/", "Host: " + host, "Origin: http://" + host, session).status())
                .isEqualTo(200);
    }

    @Test
    void refusesPlainHttpFromTheNetworkEvenWithAToken() throws IOException {
        var request =
                new Request(
                        "/",
                        Map.of(),
                        Map.of("host", "localhost", "authorization", bearer().split(": ", 2)[1]));
        var transport = Transport.plain(InetAddress.ofLiteral("192.0.2.7"));
        var access = new AccessControl(credentials, Optional.empty());

        assertThatThrownBy(
                        () -> access.handle(request, false, transport, _ -> Response.text(200, "")))
                .hasMessageContaining("require TLS");
    }

    @Test
    void reportsAFailingPageWithoutAStackTrace() throws IOException {
        assertThat(get("/broken", LOCAL, bearer()).text())
                .contains(" 503 ", "error: the disk is gone")
                .doesNotContain("\tat ");
    }

    @Test
    void servesHttpsAndPlainMetricsOnOnePort() throws IOException {
        var pair = serveTls();

        assertThat(get("/metrics", "Host: any.test").status()).isEqualTo(200);
        assertThat(get("/", NAMED, bearer()).status()).as("the name without TLS").isEqualTo(403);
        assertThat(get("/", LOCAL, bearer()).status()).as("a tunnel").isEqualTo(200);

        sockets = TestSockets.of(pair);
        var login = get(link(), NAMED);
        assertThat(login.header("Set-Cookie")).isEmpty();
        assertThat(get("/", NAMED, login.session(), "Origin: https://ops.test:7380").status())
                .isEqualTo(200);
        assertThat(get("/", NAMED, login.session(), "Origin: http://ops.test:7380").status())
                .isEqualTo(403);
        assertThat(get("/", "Host: evil.test:7380", login.session()).status()).isEqualTo(403);
        assertThat(get("/", "Host: [:::]:7380", login.session()).status()).isEqualTo(403);
        assertThat(get("/", NAMED).status()).isEqualTo(401);
        assertThat(get("/metrics", NAMED).status()).isEqualTo(200);
    }

    /// A restore plan can take this long. The timeouts cannot be shortened for a test.
    @Test
    @Tag("slow")
    @Timeout(120)
    void deliversAResponseThatTakesOverAMinuteThroughTls() throws IOException {
        var pair = serveTls();
        sockets = TestSockets.of(pair);

        assertThat(get("/slow", NAMED, bearer()).text()).endsWith("private\n");
    }

    @Test
    void usesARenewedCertificateWithoutARestartAndIgnoresABrokenOne() throws IOException {
        var pair = serveTls();
        sockets = TestSockets.of(pair);
        assertThat(server.url()).contains("http://127.0.0.1:" + server.address().getPort());

        issue("localhost");
        assertThat(get("/", NAMED, bearer()).status()).isEqualTo(403);
        assertThat(server.url()).contains("https://localhost:" + server.address().getPort());

        Files.writeString(pair.keyFile(), "truncated");
        assertThat(get("/", LOCAL, bearer()).status()).isEqualTo(200);
    }

    @Test
    void freesTheSlotsOfAbandonedTlsConnections() throws IOException {
        serveTls();
        for (int i = 0; i < 2 * WebServer.MAX_CONNECTIONS; i++) {
            try (var socket = new Socket(LOOPBACK, server.address().getPort())) {
                socket.getOutputStream().write(0x16);
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes();
            }
        }

        assertThat(get("/metrics", LOCAL).status()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "GET /", "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"})
    void idleConnectionsDoNotBlockAnotherRequest(String sent) throws IOException {
        var idle = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 2 * WebServer.MAX_CONNECTIONS; i++) {
                idle.add(new Socket(LOOPBACK, server.address().getPort()));
                idle.getLast().getOutputStream().write(sent.getBytes(UTF_8));
                if (sent.endsWith("\n")) {
                    assertThat(idle.getLast().getInputStream().read()).isEqualTo('H');
                }
            }

            assertThat(get("/metrics", LOCAL).status()).isEqualTo(200);
        } finally {
            for (var socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void reportsATlsPortThatIsInUse() throws IOException {
        var pair = serveTls();
        var certificate = ServerCertificate.read(pair.certificateFile(), pair.keyFile());
        var routes =
                new WebServer.Routes(
                        Map.of(),
                        new AccessControl(credentials, Optional.of(certificate)),
                        _ -> Response.text(200, ""),
                        new RequestBudget(RequestBudget.Times.DEFAULT));

        assertThatThrownBy(() -> new WebServer(server.address(), routes))
                .isInstanceOf(BindException.class);
    }

    @Test
    void refusesAKeyOfAnotherCertificateAsBadInput() throws IOException {
        var pair = serveTls();
        var other = ClusterPki.open(root.resolve("pki")).member("web").peer();

        assertThatThrownBy(() -> ServerCertificate.read(pair.certificateFile(), other.keyFile()))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> assertThat(refusal.failure().exitCode()).isEqualTo(2));
    }

    private KeyPairDirectory serveTls() throws IOException {
        var validity = new ClusterPki.Validity(Duration.ofDays(30), Duration.ofDays(1));
        ClusterPki.create(root.resolve("pki"), "web", validity, now);
        var pair = issue("ops.test");
        server.close();
        server = serve(Optional.of(ServerCertificate.read(pair.certificateFile(), pair.keyFile())));
        return pair;
    }

    private KeyPairDirectory issue(String name) throws IOException {
        return ClusterPki.open(root.resolve("pki"))
                .issueMember("web", List.of(new AlternativeName.Dns(name)), Duration.ofDays(1), now)
                .server();
    }

    private WebServer serve(Optional<ServerCertificate> certificate) throws IOException {
        Handler pages =
                request -> {
                    if (request.path().equals("/broken")) {
                        throw new IOException("the disk is gone");
                    }
                    if (request.path().equals("/slow")) {
                        // Nothing releases the latch, like a backup store that hangs until a
                        // timeout.
                        assertThat(new CountDownLatch(1).await(62, TimeUnit.SECONDS)).isFalse();
                    }
                    return Response.text(200, "private");
                };
        return new WebServer(
                new InetSocketAddress(LOOPBACK, 0),
                new WebServer.Routes(
                        Map.of("/metrics", _ -> Response.text(200, "up 1")),
                        new AccessControl(credentials, certificate),
                        new Handler() {
                            @Override
                            public Response handle(Request request)
                                    throws IOException, InterruptedException {
                                return pages.handle(request);
                            }

                            @Override
                            public Response errorPage(OperatorException error) {
                                return Response.html(Response.status(error), error.remedy().text());
                            }
                        },
                        new RequestBudget(RequestBudget.Times.DEFAULT)));
    }

    private List<Path> files() throws IOException {
        try (var files = Files.list(root.resolve("daemon/access"))) {
            return files.toList();
        }
    }

    private String link() throws IOException {
        return "/login?code="
                + credentials.issue(Kind.LINK, "ops", Credentials.LINK_LIFETIME).secret();
    }

    private String bearer() throws IOException {
        return "Authorization: Bearer "
                + credentials.issue(Kind.TOKEN, "ops", Duration.ofHours(1)).secret();
    }

    private Reply get(String target, String... headers) throws IOException {
        return send("GET", target, headers);
    }

    private Reply send(String method, String target, String... headers) throws IOException {
        var lines = new ArrayList<>(List.of(method + " " + target + " HTTP/1.1"));
        lines.addAll(List.of(headers));
        lines.add("Connection: close\r\n\r\n");
        try (var socket = sockets.createSocket(LOOPBACK, server.address().getPort())) {
            socket.setSoTimeout(90_000);
            socket.getOutputStream().write(String.join("\r\n", lines).getBytes(UTF_8));
            return new Reply(new String(socket.getInputStream().readAllBytes(), UTF_8));
        }
    }
}
