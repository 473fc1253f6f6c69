package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.json.RecordFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// Tests the queue of a channel, with a command that fails while the file `down` exists.
class OutboxTest {
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
    private static final InstantSource CLOCK = InstantSource.fixed(NOON);

    @TempDir Path stateRoot;

    private Outbox outbox() {
        return outbox("! test -e down");
    }

    private Outbox outbox(String accepts) {
        var script = "cd \"$0\" && " + accepts + " && echo \"$QUORATE_ALERT\" >>sent";
        return new Outbox(
                stateRoot,
                new Channel.Command(List.of("/bin/sh", "-c", script, stateRoot.toString())));
    }

    /// Reports these incidents until the others have ended.
    private static void update(Outbox outbox, String cluster, String... names) {
        List<Condition> conditions =
                Stream.of(names)
                        .map(name ->
                                Condition.of(
                                                name.equals("b")
                                                        ? Condition.Reason.CLOCK_SKEW
                                                        : Condition.Reason.MEMBER_UNHEALTHY,
                                                name,
                                                name)
                                        .withSince(NOON))
                        .toList();
        for (Instant time : List.of(NOON, NOON.plus(OpenIncident.QUIET_TIME))) {
            outbox.update(
                    new ClusterCheck(
                            cluster,
                            Incident.of(conditions, Optional.empty()),
                            _ -> false,
                            Repairs.UNKNOWN,
                            _ -> List.of(),
                            DaemonConfig.NONE,
                            time));
        }
    }

    private List<String> deliver(Outbox outbox) throws Exception {
        outbox.deliver(CLOCK);
        return Files.readAllLines(stateRoot.resolve("sent"));
    }

    @Test
    void keepsTheOrderAcrossAnOutageAndARestart() throws Exception {
        Files.createFile(stateRoot.resolve("down"));
        var first = outbox();
        update(first, "dev", "a");
        update(first, "prod", "a");
        update(first, "dev", "b");
        assertThatIOException().isThrownBy(() -> first.deliver(CLOCK));
        Files.delete(stateRoot.resolve("down"));

        assertThat(deliver(outbox()))
                .containsExactly(
                        "[firing] dev: a",
                        "[firing] prod: a",
                        "[firing] dev: b",
                        "[resolved] dev: the failure of members ended after 0s");
    }

    @Test
    void afterARestartSendsOnlyWhatHasChanged() throws Exception {
        var first = outbox();
        update(first, "dev", "a", "b");
        first.deliver(CLOCK);

        var second = outbox();
        update(second, "dev", "b");

        assertThat(deliver(second))
                .containsExactly(
                        "[firing] dev: a",
                        "[firing] dev: b",
                        "[resolved] dev: the failure of members ended after 0s");
    }

    @Test
    void deliversWhileTheQueueCannotBeStoredAndStoresItLater() throws Exception {
        var inTheWay = Files.createFile(stateRoot.resolve("outbox"));
        var outbox = outbox();
        update(outbox, "dev", "a");
        assertThat(deliver(outbox)).containsExactly("[firing] dev: a");

        Files.delete(inTheWay);
        update(outbox, "dev", "a");

        assertThat(outbox().firing()).hasSize(1).isEqualTo(outbox.firing());
    }

    @Test
    void sendsCurrentAlertsAgainIfTheQueueIsCorrupt() throws Exception {
        update(outbox(), "dev", "a");
        Files.writeString(file(), "{\"form");

        var outbox = outbox();
        update(outbox, "dev", "a");

        assertThat(deliver(outbox)).containsExactly("[firing] dev: a");
    }

    @Test
    void fullQueueKeepsTheLastStateOfEachAlert() throws Exception {
        var inTheWay = Files.createFile(stateRoot.resolve("outbox"));
        var outbox = outbox();
        update(outbox, "prod", "old");
        for (var i = 0; i < Outbox.PENDING_MAX / 2 + 2; i++) {
            update(outbox, "dev", "flapping");
            update(outbox, "dev");
        }
        Files.delete(inTheWay);
        update(outbox, "dev");

        var pending =
                new RecordFile<>(file(), Outbox.OutboxFile.class).read().orElseThrow().pending();

        assertThat(pending).hasSize(Outbox.PENDING_MAX);
        assertThat(pending.getFirst().cluster()).isEqualTo("prod");
        assertThat(pending.getLast().status()).isEqualTo("resolved");
    }

    @Test
    void rejectionDelaysOnlyTheSameAlert() throws Exception {
        var outbox = outbox("test \"$QUORATE_ALERT\" != '[firing] dev: a'");
        update(outbox, "dev", "a");
        update(outbox, "dev", "b");

        assertThatIOException().isThrownBy(() -> outbox.deliver(CLOCK));

        assertThat(stateRoot.resolve("sent")).hasContent("[firing] dev: b");
        assertThat(outbox.notifications())
                .extracting(each -> each.getFirst().status())
                .containsExactly("firing", "resolved");
    }

    @Test
    void alertFiresAgainAlthoughItsEndIsAlwaysRejected() throws Exception {
        var outbox = outbox("! grep -q resolved");
        update(outbox, "dev", "a");
        update(outbox, "dev");
        assertThatIOException().isThrownBy(() -> outbox.deliver(CLOCK));

        update(outbox, "dev", "a");

        assertThat(deliver(outbox)).containsExactly("[firing] dev: a", "[firing] dev: a");
    }

    /// After a rejection, both alerts are also repeated as firing.
    @ParameterizedTest
    @CsvSource({"400, 4", "503, 1"})
    void triesOtherAlertsUnlessTheReceiverIsDown(int status, int requests) throws Exception {
        var count = new AtomicInteger();
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    count.incrementAndGet();
                    exchange.sendResponseHeaders(status, -1);
                    exchange.close();
                });
        server.start();
        try {
            var url = ReceiverUrl.parse("http://127.0.0.1:" + server.getAddress().getPort());
            var outbox = new Outbox(stateRoot, new Channel.Alertmanager(url));
            update(outbox, "dev", "a", "b");

            assertThatIOException()
                    .isThrownBy(() -> outbox.deliver(CLOCK))
                    .withMessage("HTTP status " + status);

            assertThat(count).hasValue(requests);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void repeatsAResolutionToAlertmanagerForFiveMinutesUnlessItIsOutdated() throws Exception {
        var resolutions = new AtomicInteger();
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    if (new String(exchange.getRequestBody().readAllBytes(), UTF_8)
                            .contains("endsAt")) {
                        resolutions.incrementAndGet();
                    }
                    exchange.sendResponseHeaders(200, -1);
                    exchange.close();
                });
        server.start();
        try {
            var url = ReceiverUrl.parse("http://127.0.0.1:" + server.getAddress().getPort());
            var outbox = new Outbox(stateRoot, new Channel.Alertmanager(url));
            for (String cluster : List.of("ended", "returns", "moves")) {
                update(outbox, cluster, "a");
                update(outbox, cluster);
            }
            outbox.deliver(CLOCK);
            assertThat(resolutions.getAndSet(0)).isEqualTo(3);

            outbox.deliver(CLOCK);
            assertThat(resolutions.getAndSet(0)).isEqualTo(3);

            update(outbox, "returns", "a");
            outbox.forget("moves", NOON);
            outbox.deliver(InstantSource.fixed(NOON.plusSeconds(300)));
            assertThat(resolutions.getAndSet(0)).isEqualTo(1);

            outbox.deliver(InstantSource.fixed(NOON.plusSeconds(360)));
            assertThat(resolutions).hasValue(0);
        } finally {
            server.stop(0);
        }
    }

    private Path file() throws IOException {
        try (var files = Files.list(stateRoot.resolve("outbox"))) {
            return files.findFirst().orElseThrow();
        }
    }
}
