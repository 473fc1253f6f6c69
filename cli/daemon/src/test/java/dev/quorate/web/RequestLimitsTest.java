package dev.quorate.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.ErrorCode;
import dev.quorate.Interruption;
import dev.quorate.OperatorException;
import dev.quorate.app.TestState;
import dev.quorate.app.access.Credentials;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.app.activity.RequestBudget.ExceededException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.web.pages.Pages;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/// Tests the request budget through a real server, and the refusals of the API and the dashboard.
@Timeout(120)
class RequestLimitsTest {
    private static final ExceededException EXCEEDED =
            new ExceededException(ErrorCode.TIMED_OUT, "the daemon stopped this request");
    private static final String NINE = "2026-01-02T09:00:00Z";
    private static final String TEN = "2026-01-02T10:00:00Z";

    @TempDir Path root;

    private final List<Socket> clients = new ArrayList<>();

    @AfterEach
    void disconnect() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    @Test
    void survivesRequestsThatWouldFillTheHeap() throws Exception {
        String token = token();
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx256m",
                                "-XX:+ExitOnOutOfMemoryError",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Hoarder.class.getName(),
                                root.toString())
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        try {
            int port =
                    Integer.parseInt(
                            process.inputReader()
                                    .lines()
                                    .filter(line -> line.matches("\\d+"))
                                    .findFirst()
                                    .orElseThrow());
            for (int i = 0; i < 4; i++) {
                connect(port, "/api/hoard?client=" + i, token);
            }

            for (Socket client : List.copyOf(clients)) {
                assertThat(read(client))
                        .contains(
                                " 503 ",
                                "OUT_OF_MEMORY",
                                "to protect the archive",
                                "quorate cluster list");
            }
            assertThat(read(connect(port, "/healthz", token))).endsWith("ok\n");
        } finally {
            process.destroyForcibly();
        }
    }

    /// Serves a path that keeps all the data that it reads, and knows nothing of the budget.
    static final class Hoarder {
        private Hoarder() {}

        @SuppressWarnings("SystemOut")
        static void main(String[] arguments) throws IOException {
            Handler hoarding =
                    _ -> {
                        var kept = new ArrayList<byte[]>();
                        var random = new Random(1);
                        while (true) {
                            Interruption.check();
                            kept.add(new byte[15_000]);
                            random.nextBytes(kept.getLast());
                        }
                    };
            try (var server = serve(Path.of(arguments[0]), hoarding)) {
                System.out.println(server.address().getPort());
                var _ = System.in.read();
            }
        }
    }

    @Test
    void limitsTheResponsesThatClientsHaveNotRead() throws Exception {
        var large = Response.of(200, "text/plain", new byte[BudgetedRequest.UNSENT_BYTES_MAX]);
        Handler handler =
                request -> request.path().equals("/large") ? large : Response.text(200, "small");
        try (var server = serve(root, handler)) {
            int port = server.address().getPort();
            Socket stuck = connect(port, "/large", token());
            assertThat(status(stuck)).isEqualTo("HTTP/1.1 200");

            assertThat(read(connect(port, "/large", token())))
                    .contains(" 503 ", "other large answers");
            assertThat(read(connect(port, "/small", token()))).endsWith("small\n");

            stuck.close();
            String token = token();
            while (true) {
                try (Socket client = connect(port, "/large", token)) {
                    if (status(client).equals("HTTP/1.1 200")) {
                        break;
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', false, cluster status -c dev",
        "/backups, true, backup list -c dev",
        "/window, true, backup status -c dev",
        "/restore-plan?at=" + NINE + ", true, restore plan -c dev --to-time 2026-01-02T09:00:00",
        "/restore-plan?at=2026-01-02T10:00:00+01:00, true, restore plan -c dev --to-time"
                + " 2026-01-02T09:00:00",
        "/restore-plan?at=2026-01-02+10:00+%2B0100, true, restore plan -c dev --to-time"
                + " 2026-01-02T09:00:00",
        "/deletion-plan?from=" + NINE + "&to=" + TEN + ", true, backup log -c dev --deleted",
        "/put-plan?from=" + NINE + "&to=" + TEN + ", true, revert -c dev --prefix",
        "/revert-plan?prefix=/a/&since="
                + NINE
                + "&until="
                + TEN
                + ", true, revert -c dev --prefix /a/ --since"
    })
    void theApiRefusesWithTheCommand(String path, boolean readsStore, String command)
            throws Exception {
        Site site = site();
        Request request = TestRequests.of("/api/v1/clusters/dev" + path);

        assertThat(site.readsStore(request)).isEqualTo(readsStore);
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> site.refuse(request, EXCEEDED))
                .satisfies(error ->
                        assertThat(error.remedy().text()).startsWith("quorate " + command));
    }

    @Test
    void theApiRefusesATimeBeyondAnyCalendarAsBadInput() throws Exception {
        Site site = site();
        Request request =
                TestRequests.of("/api/v1/clusters/dev/restore-plan?at=-999999999-01-01T00:00:00Z");

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> site.refuse(request, EXCEEDED))
                .withMessageContaining("is out of range")
                .satisfies(error -> assertThat(error.code()).isEqualTo(ErrorCode.USAGE));
    }

    @ParameterizedTest
    @CsvSource({
        "/, 503, cluster list",
        "/clusters/dev/keys, 503, cluster status -c dev",
        "/clusters/dev/plan?at=" + NINE + ", 200, restore plan -c dev --to-time",
        "/clusters/dev/plan?spike=deletes&at=" + NINE + ", 200, kube deleted -c dev --since",
        "/clusters/dev/plan?spike=puts&at=" + NINE + ", 200, --dry-run"
    })
    void theDashboardRefusesWithTheCommand(String path, int status, String command)
            throws Exception {
        Response response = site().refuse(TestRequests.of(path), EXCEEDED);

        assertThat(response.status()).isEqualTo(status);
        assertThat(new String(response.body(), ISO_8859_1))
                .containsSubsequence("Error:", "the daemon stopped this request", command);
    }

    private Site site() throws IOException {
        var state = new TestState(root);
        state.register("dev");
        var services = state.services();
        var live = services.liveStatus(new Metrics("1", services.clock()));
        var activity = services.activity(AgeIdentities.NONE);
        return new Site(
                new Api(services, live, activity), new Pages(live, activity, services.clock()));
    }

    private static WebServer serve(Path root, Handler restricted) throws IOException {
        return new WebServer(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                new WebServer.Routes(
                        Map.of("/healthz", _ -> Response.text(200, "ok")),
                        new AccessControl(new Credentials(root, Instant::now), Optional.empty()),
                        restricted,
                        new RequestBudget(RequestBudget.Times.DEFAULT)));
    }

    private String token() throws IOException {
        return new Credentials(root, Instant::now)
                .issue(Credentials.Kind.TOKEN, "ops", Duration.ofHours(1))
                .secret();
    }

    private Socket connect(int port, String target, String token) throws IOException {
        var client = new Socket();
        clients.add(client);
        // Otherwise, the kernel could take a whole response.
        client.setReceiveBufferSize(4096);
        client.setSoTimeout(60_000);
        client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        String request =
                "GET %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nConnection: close\r\n\r\n"
                        .formatted(target, token);
        client.getOutputStream().write(request.getBytes(ISO_8859_1));
        return client;
    }

    private static String status(Socket client) throws IOException {
        return new String(client.getInputStream().readNBytes(12), ISO_8859_1);
    }

    private static String read(Socket client) throws IOException {
        return new String(client.getInputStream().readAllBytes(), ISO_8859_1);
    }
}
