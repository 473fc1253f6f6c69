package dev.quorate.tests.local.alerts;

import static dev.quorate.tests.local.alerts.Receiver.DEADLINE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.quorate.app.notify.Alert;
import dev.quorate.app.notify.Channel;
import dev.quorate.app.notify.ReceiverUrl;
import dev.quorate.app.notify.RpoGrace;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.local.repair.DaemonTestCluster;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.ServerCertificate;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

/// Tests the daemon's notifications and heartbeat, and `daemon notify-test`.
class NotificationsIT {
    private static final String QUORUM_LOST = "QuorateQuorumLost";
    private static final String PAUSED = "QuorateRepairPaused";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @AutoClose private final Receiver receiver = new Receiver();
    @TempDir Path directory;

    NotificationsIT() throws IOException {}

    @Test
    void quorumLossReachesAWebhookDirectlyAndThroughPrometheusAndAlertmanager() throws Exception {
        try (var stack = new MonitoringStack(directory);
                var hung = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            stack.startAlertmanager(receiver);
            var cluster = quorate.create("prod", 3, "3.6.18");
            configure(
                    """
                    notifications:
                      - webhook: {url: "http://127.0.0.1:%d/never-answers"}
                      - webhook: {url: "%s"}
                      - alertmanager: {urls: ["%s"]}
                    labels: {site: zürich}
                    heartbeat: {url: "%s", every: 1s}
                    """,
                    hung.getLocalPort(),
                    receiver.url("/hook"),
                    stack.alertmanagerUrl(),
                    receiver.url("/ping"));
            pause();
            var address = "127.0.0.1:" + TestPorts.free();
            quorate.start("daemon", "run", "--listen", address);
            stack.startPrometheus(quorate, address);
            await().atMost(DEADLINE).until(() -> !receiver.calls("/ping").isEmpty());

            MemberProcess.killTogether(
                    List.of(cluster.process("local-1"), cluster.process("local-2")));

            var own = receiver.await("/hook", QUORUM_LOST, "firing");
            assertThat(own.at("/labels/cluster").asString()).isEqualTo("prod");
            assertThat(own.at("/labels/site").asString()).isEqualTo("zürich");
            assertThat(own.at("/annotations/description").asString())
                    .startsWith("Run: " + home() + "quorate ")
                    .contains("Impact: writes and linearizable reads fail", "Backups: ");
            assertThat(own.at("/annotations/summary").asString()).contains("quorum is lost");
            // The members can die in the middle of an observation, so only a later one must name
            // both.
            await().atMost(DEADLINE)
                    .untilAsserted(() ->
                            assertThat(stack.activeAlerts().findValuesAsString("summary"))
                                    .anyMatch(summary ->
                                            summary.contains(
                                                    "quorum is lost; prod-1 and prod-2 have"
                                                            + " exited")));
            var forwarded = receiver.await("/direct", QUORUM_LOST, "firing");
            assertThat(own.path("fingerprint")).isEqualTo(forwarded.path("fingerprint"));
            assertThat(own.propertyNames()).hasSameElementsAs(forwarded.propertyNames());
            assertThat(receiver.calls("/hook").getFirst().body().propertyNames())
                    .hasSameElementsAs(receiver.calls("/direct").getFirst().body().propertyNames());
            assertThat(
                            receiver.await("/rules", QUORUM_LOST, "firing")
                                    .at("/annotations/docs")
                                    .asString())
                    .isEqualTo("conditions.md#quorumlost");
            assertThat(own.toString()).doesNotContain("runbook_url");
            receiver.await("/rules", "EtcdMajorityDown", "firing");
            assertThat(receiver.alerts("/hook", "QuorateArchiveFailing")).isEmpty();
            assertThat(receiver.alerts("/hook", "QuorateNoFailureTolerance")).isEmpty();

            quorate.succeed("cluster", "resume", "prod", "--yes");

            assertThat(receiver.await("/hook", QUORUM_LOST, "resolved").path("fingerprint"))
                    .isEqualTo(own.path("fingerprint"));
            receiver.await("/direct", QUORUM_LOST, "resolved");
            assertThat(receiver.calls("/hook"))
                    .filteredOn(call ->
                            !call.body().path("groupKey").asString().endsWith("RepairPaused"))
                    .filteredOn(call -> call.body().path("status").asString().equals("resolved"))
                    .hasSize(1);
        }
    }

    @Test
    void deliversAcrossRestartsOfTheDaemonAndOfAlertmanager() throws Exception {
        try (var stack = new MonitoringStack(directory);
                var down = new Receiver()) {
            stack.startAlertmanager(receiver);
            down.respondWith(503);
            quorate.create("prod", 1, "3.6.18");
            configure(
                    "notifications: [{webhook: {url: '%s'}}, {alertmanager: {urls: ['%s']}}]",
                    down.url("/s3cret"), stack.alertmanagerUrl());
            pause();
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            receiver.await("/direct", PAUSED, "firing");
            daemon.awaitCondition(() -> daemon.errors().contains("HTTP status 503"));

            stack.startAlertmanager(receiver);
            await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() ->
                            stack.activeAlerts().findValuesAsString("alertname").contains(PAUSED));

            daemon.kill();
            quorate.succeed("cluster", "destroy", "prod", "--confirm", "prod");
            down.respondWith(200);
            quorate.start("daemon", "run", "--listen", "off");

            var ended = down.await("/s3cret", PAUSED, "resolved");
            assertThat(down.alerts("/s3cret", PAUSED))
                    .allMatch(alert -> alert.path("fingerprint").equals(ended.path("fingerprint")))
                    .extracting(alert -> alert.path("status").asString())
                    .containsExactly("firing", "resolved");
            await().atMost(DEADLINE).until(() -> stack.activeAlerts().isEmpty());
            assertThat(daemon.errors()).doesNotContain("s3cret");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-10, 0, 10})
    void alertmanagerFiresAndResolvesWhateverTheClockSays(int minutesAhead) throws Exception {
        try (var stack = new MonitoringStack(directory)) {
            stack.startAlertmanager(receiver);
            await().atMost(DEADLINE).ignoreExceptions().until(() -> stack.activeAlerts().isEmpty());
            var channel =
                    new Channel.Alertmanager(new ReceiverUrl(URI.create(stack.alertmanagerUrl())));
            var labels = Map.of("alertname", PAUSED, "condition", "RepairPaused");
            Instant start = Instant.now().plus(Duration.ofMinutes(minutesAhead));

            channel.send(List.of(new Alert(labels, Map.of(), start, Optional.empty())), start);

            assertThat(stack.activeAlerts()).hasSize(1);
            receiver.await("/direct", PAUSED, "firing");

            Instant end = Instant.now().plus(Duration.ofMinutes(minutesAhead));
            channel.send(List.of(new Alert(labels, Map.of(), start, Optional.of(end))), end);

            assertThat(stack.activeAlerts()).isEmpty();
            receiver.await("/direct", PAUSED, "resolved");
        }
    }

    @Test
    void destructionRaisesAnAlertOnlyAfterItsCommandHasExited() throws Exception {
        var cluster = quorate.create("prod", 1, "3.6.18");
        configure("notifications: [{webhook: {url: '%s'}}]", receiver.url("/hook"));
        pause();
        quorate.start("daemon", "run", "--listen", "off");
        receiver.await("/hook", PAUSED, "firing");
        var incomplete = "QuorateLifecycleIncomplete";
        // A frozen member keeps the command waiting.
        DaemonTestCluster.signal(cluster.process("local-1").pid(), "STOP");

        var destroy = quorate.start("cluster", "destroy", "prod", "--confirm", "prod");

        receiver.await("/hook", PAUSED, "resolved");
        await().during(Duration.ofSeconds(6))
                .atMost(DEADLINE)
                .until(() -> receiver.alerts("/hook", incomplete).isEmpty());
        destroy.kill();
        receiver.await("/hook", incomplete, "firing");
    }

    @Test
    void heartbeatStopsWhileTheRpoIsMissedOrWithoutAnObjectiveWhileBackupsFail() throws Exception {
        var spec = quorate.create("prod", 1, "3.6.18").directory().resolve("cluster.yaml");
        var plain = Files.readString(spec);
        configure(
                "notifications: [{webhook: {url: '%s'}}]\nheartbeat: {url: '%s', every: 1s}",
                receiver.url("/hook"), receiver.url("/ping"));
        // An earlier start has used up the grace, and this start must not begin another.
        RpoGrace.daemonStarted(
                ManagerState.open(quorate.stateRoot()).clusterDirectory("prod"),
                Instant.now().minus(Duration.ofHours(1)));
        quorate.start("daemon", "run", "--listen", "off");
        awaitHeartbeat();
        quorate.succeed("backup", "now", "-c", "prod");

        var store = quorate.stateRoot().resolve("store");
        Files.move(store, store.resolveSibling("moved"));
        Files.createFile(store);
        receiver.await("/hook", "QuorateStoreUnreachable", "firing");
        assertNoHeartbeat();

        Files.writeString(spec, plain + "  objectives: {rpo: 1h}\n");
        awaitHeartbeat();

        Files.writeString(spec, plain + "  objectives: {rpo: 10s}\n");
        receiver.await("/hook", "QuorateRpoMissed", "firing");
        assertNoHeartbeat();
    }

    @Test
    void permanentArchiveFailureSurvivesRetriesAndARestart() throws Exception {
        var record =
                quorate.create("prod", 1, "3.6.18").directory().resolve("records/archiver.json");
        quorate.create("other", 1, "3.6.18");
        quorate.succeed("backup", "now", "-c", "other");
        var store = quorate.stateRoot().resolve("store");
        Files.move(store.resolve("other"), store.resolve("prod"));
        Callable<Boolean> failing =
                () -> !new JsonMapper().readTree(record).path("problem").asString().isEmpty();
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        await().atMost(DEADLINE).ignoreExceptions().until(failing);

        daemon.kill();
        quorate.start("daemon", "run", "--listen", "off");

        await().pollInterval(Duration.ofMillis(20))
                .during(Duration.ofSeconds(15))
                .atMost(DEADLINE)
                .failFast(() -> !failing.call())
                .until(failing);
    }

    @Test
    void reportsThatAClusterWithAnInvalidSpecIsNotMonitored() throws Exception {
        var spec = quorate.create("prod", 1, "3.6.18").directory().resolve("cluster.yaml");
        var valid = Files.readString(spec);
        configure(
                "notifications: [{webhook: {url: '%s'}}, {command: [/bin/false]}]",
                receiver.url("/hook"));
        Files.writeString(spec, valid + "  objectivs: {}\n");
        var address = "127.0.0.1:" + TestPorts.free();
        quorate.start("daemon", "run", "--listen", address);

        await().atMost(DEADLINE.plusMinutes(1)).until(() -> !receiver.calls("/hook").isEmpty());

        assertThat(
                        receiver.await("/hook", "QuorateNotMonitored", "firing")
                                .at("/annotations/summary")
                                .asString())
                .contains("objectivs");
        try (var metrics = URI.create("http://" + address + "/metrics").toURL().openStream()) {
            assertThat(new String(metrics.readAllBytes(), StandardCharsets.UTF_8))
                    .contains(
                            "reason=\"NotMonitored\",severity=\"critical\",type=\"Automation\"}"
                                    + " 1.0",
                            "quorate_notifications_queued{channel=\"command /bin/false\"} 1.0");
        }
        Files.writeString(spec, valid);
        await().atMost(DEADLINE.plusMinutes(1))
                .until(() -> receiver.alerts("/hook", "QuorateNotMonitored").size() == 2);
        assertThat(quorate.run("cluster", "status", "-c", "prod", "-o", "json").out())
                .contains("NotificationRejected", "command /bin/false: exit code 1\"");
        assertThat(receiver.alerts("/hook", "QuorateNotificationRejected")).isEmpty();
    }

    @Test
    void maintenanceSendsNothingAndAReplacementIsOneIncident() throws Exception {
        var cluster = quorate.create("prod", 3, "3.6.18");
        configure(
                "notifications: [{webhook: {url: '%s'}}]\nheartbeat: {url: '%s', every: 1s}",
                receiver.url("/hook"), receiver.url("/ping"));
        quorate.start("daemon", "run", "--listen", "off");
        awaitHeartbeat();

        for (String command :
                List.of(
                        "backup now --wait",
                        "member restart prod-1 prod-2 --yes --wait",
                        "cluster defrag --yes --wait",
                        "member replace prod-3 --yes --wait",
                        "restore run --in-place --latest --confirm prod --wait")) {
            quorate.start((command + " -c prod").split(" ")).await().expect(0);
        }
        awaitHeartbeat();
        assertThat(receiver.calls("/hook")).isEmpty();
        Path past = cluster.directory().resolve("records/past-conditions.jsonl");
        assertThat(Files.exists(past) ? Files.readString(past) : "")
                .as("the dashboard's incidents")
                .doesNotContain("MemberUnhealthy");

        pause();
        cluster.process("local-1").kill();
        var alert = receiver.await("/hook", "QuorateMemberUnhealthy", "firing");
        quorate.succeed(
                "member", "replace", alert.at("/labels/subject").asString(), "-c", "prod", "--yes");
        receiver.await("/hook", "QuorateMemberUnhealthy", "resolved");

        assertThat(receiver.calls("/hook"))
                .extracting(call -> call.body().path("groupKey").asString())
                .containsExactlyInAnyOrder("prod/RepairPaused", "prod/Members", "prod/Members");
    }

    @Test
    void massDeletionIsSentOnceWithACommandThatFindsIt() throws Exception {
        quorate.create("prod", 1, "3.6.18");
        putKeys(120);
        configure(
                """
                notifications:
                  - webhook: {url: "%s"}
                  - slack: {url: "%s"}
                  - alertmanager: {urls: ["%s"]}
                massDeletions: true
                heartbeat: {url: "%s", every: 1s}
                """,
                receiver.url("/hook"),
                receiver.url("/s3cret"),
                receiver.url(""),
                receiver.url("/ping"));
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        awaitHeartbeat();
        quorate.succeed("backup", "now", "-c", "prod", "--wait");
        await("the archiver")
                .atMost(DEADLINE)
                .until(() ->
                        quorate.run("cluster", "status", "-c", "prod", "-o", "json")
                                .json()
                                .findPath("archiving")
                                .asBoolean(false));

        quorate.succeedInSubprocess("etcdctl", "-c", "prod", "--", "del", "--prefix", "/orders/");

        var alert = receiver.await("/hook", "QuorateMassDeletion", "firing");
        assertThat(alert.at("/labels/severity").asString()).isEqualTo("info");
        assertThat(alert.at("/annotations/summary").asString())
                .contains("120 keys were deleted", "from revision 3 on");
        assertThat(alert.toString()).doesNotContain("orders");
        List<String> advice = alert.at("/annotations/description").asString().lines().toList();
        var found = quorate.succeed(arguments(advice.getFirst()));
        assertThat(found.err())
                .contains("quorate revert -c prod --deleted /orders/ --revisions 3  #");
        assertThat(advice.getLast())
                .isEqualTo(
                        home() + "quorate kube revert -c prod --deleted --revisions 3-3 --dry-run");
        String revert = advice.get(advice.size() - 3);
        var preview = quorate.succeed(arguments(revert));
        assertThat(revert)
                .isEqualTo(
                        home() + "quorate revert -c prod --deleted '' --revisions 3-3 --dry-run");
        assertThat(preview.out() + preview.err()).contains("/orders/", "120");
        assertThat(quorate.run("cluster", "status", "-c", "prod").out()).contains("HEALTHY");

        daemon.kill();
        quorate.start("daemon", "run", "--listen", "off");
        awaitHeartbeat();
        for (String path : List.of("/hook", "/s3cret", "/api/v2/alerts")) {
            await(path)
                    .during(Duration.ofSeconds(6))
                    .atMost(DEADLINE)
                    .until(() ->
                            receiver.calls(path).stream()
                                            .filter(call ->
                                                    call.body()
                                                            .toString()
                                                            .contains("keys were deleted"))
                                            .count()
                                    == 1);
        }
        assertThat(daemon.errors()).doesNotContain("s3cret");
    }

    /// Writes the keys in one transaction.
    private void putKeys(int count) throws IOException, InterruptedException {
        String script =
                "{ echo; seq -f 'put /orders/%%g paid' %d; echo; echo; } | \"$@\"".formatted(count);
        quorate.startThrough(
                        List.of("sh", "-c", script, "sh"), "etcdctl", "-c", "prod", "--", "txn")
                .await()
                .expect(0);
    }

    private void awaitHeartbeat() {
        var before = receiver.calls("/ping").size();
        await("a heartbeat").atMost(DEADLINE).until(() -> receiver.calls("/ping").size() > before);
    }

    private void assertNoHeartbeat() {
        var before = receiver.calls("/ping").size();
        await("no heartbeat")
                .during(Duration.ofSeconds(4))
                .atMost(Duration.ofSeconds(30))
                .until(() -> receiver.calls("/ping").size() == before);
    }

    @Test
    void notifyTestTriesEachChannelAndPrintsNoSecret() throws Exception {
        var log = directory.resolve("log");
        try (var moved = new Receiver()) {
            moved.respondWith(302);
            configure(
                    """
                    notifications:
                      - webhook: {url: "http://127.0.0.1:%d/s3cret"}
                      - webhook: {url: "%s"}
                      - command: [/bin/sh, -c, "echo no route; exit 3", s3cret]
                      - webhook: {url: "http://me:s3cret@%s/hook?s3cret"}
                      - alertmanager: {urls: ["%s"]}
                      - command: [/bin/sh, -c, '{ echo "$QUORATE_ALERT"; cat; echo; } >>"$0"', "%s"]
                    heartbeat: {url: "%s"}
                    """,
                    TestPorts.free(),
                    moved.url("/s3cret"),
                    receiver.address(),
                    receiver.url("/prefix/"),
                    log,
                    receiver.url("/ping"));

            var run = quorate.run("daemon", "notify-test").expect(1);

            assertThat(run.out())
                    .containsSubsequence(
                            "Connection refused",
                            "HTTP status 302",
                            "exit code 3: no route",
                            "delivered",
                            "delivered",
                            "delivered");
            assertThat(run.out() + run.err()).doesNotContain("s3cret");
        }
        assertThat(receiver.calls("/hook"))
                .hasSize(2)
                .allMatch(call -> call.authorization().equals("Basic bWU6czNjcmV0"));
        assertThat(receiver.calls("/prefix/api/v2/alerts")).hasSize(1);
        assertThat(receiver.calls("/ping")).isEmpty();
        var lines = Files.readAllLines(log);
        assertThat(lines.get(0)).startsWith("[firing] test from");
        assertThat(new JsonMapper().readTree(lines.get(1)))
                .isEqualTo(receiver.calls("/hook").getFirst().body());
        assertThat(lines.get(2)).startsWith("[resolved] ");
    }

    @Test
    void httpsReceiverNeedsATrustedCertificate() throws Exception {
        var certificate = ServerCertificate.selfSigned(directory, "ip:127.0.0.1");
        var server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(certificate.context()));
        try (var secure = new Receiver(server)) {
            configure("notifications: [{webhook: {url: 'https://%s/hook'}}]", secure.address());

            assertThat(quorate.run("daemon", "notify-test").expect(1).out()).contains("PKIX");
            var trusted =
                    quorate.startThrough(
                            List.of("env", "SSL_CERT_FILE=" + certificate.pemFile()),
                            "daemon",
                            "notify-test",
                            "-o",
                            "json");

            assertThat(trusted.await().expect(0).json().at("/items/0/delivered").asBoolean())
                    .isTrue();
            assertThat(secure.calls("/hook")).hasSize(2);
        }
    }

    @Test
    void refusesAMissingOrInvalidConfiguration() throws Exception {
        quorate.run("daemon", "notify-test").expectRefusal(2, "no notification channel");
        configure("notifications:\n  - webhok: {url: '%s'}\n", receiver.url("/hook"));
        var expected = new String[] {"daemon.yaml:2:5", "did you mean webhook?"};

        quorate.run("daemon", "notify-test").expectRefusal(2, expected);
        quorate.run("daemon", "install", "--dry-run").expectRefusal(2, expected);
        quorate.start("daemon", "run", "--listen", "off")
                .await(DEADLINE)
                .expectRefusal(2, expected);
    }

    private void pause() {
        quorate.succeed("cluster", "pause", "prod", "--reason", "test", "--yes");
    }

    private void configure(String yaml, Object... values) throws IOException {
        Files.writeString(quorate.stateRoot().resolve("daemon.yaml"), yaml.formatted(values));
    }

    private String home() {
        return "QUORATE_HOME=" + quorate.stateRoot() + " ";
    }

    private static String[] arguments(String advice) {
        return advice.replaceFirst(".*quorate ", "").replace("''", "").split(" ");
    }
}
