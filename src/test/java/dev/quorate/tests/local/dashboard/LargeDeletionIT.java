package dev.quorate.tests.local.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.BackgroundTask;
import dev.quorate.manager.etcd.KeyClient.Write;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Asks a daemon and the commands about deletions that are larger than their heap. Heap and data
/// are both a fraction of the usual sizes.
class LargeDeletionIT {
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final String PLAN = "/clusters/{name}/deletion-plan";
    private static final int PODS = 8_000;
    private static final String TERMINATING =
            """
            {"apiVersion":"v1","kind":"%s","metadata":{"deletionTimestamp":"2026-01-02T03:04:05Z"},"spec":"%s"}\
            """;

    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(Map.of("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx112m"));

    @Test
    void theDaemonAnswersOrRefusesAndKeepsArchiving() throws Exception {
        int port = TestPorts.free();
        CreatedCluster cluster = QUORATE.create("shop", 1, "3.6.18");
        QUORATE.succeed("backup", "now", "-c", "shop");
        RunningCommand daemon = QUORATE.start("daemon", "run", "--listen", "127.0.0.1:" + port);
        var api = new ApiClient(port, QUORATE.succeed("ui", "--token").out().strip(), "shop");
        try (var etcd = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE)) {
            etcd.put("/started", new byte[0]);
            awaitArchived(api, daemon);

            etcd.put(
                    "/registry/namespaces/shop",
                    TERMINATING.formatted("Namespace", "").getBytes(UTF_8));
            delete(etcd, "pods", "", TERMINATING.formatted("Pod", "x".repeat(15_000)));
            awaitArchived(api, daemon);
            awaitCounted(api, PODS);
            for (JsonNode plan : askTwice(api, 200)) {
                assertThat(plan.at("/commands/0/description").asString())
                        .contains("namespace shop", "8001 objects");
            }
            assertThat(QUORATE.succeedInSubprocess("kube", "deleted", "-c", "shop").out())
                    .contains("8,001");

            // The search must hold the names, which are now larger than the heap.
            delete(etcd, "secrets", "n".repeat(15_000), TERMINATING.formatted("Secret", ""));
            awaitArchived(api, daemon);
            awaitCounted(api, 2 * PODS);
            for (JsonNode refusal : askTwice(api, 503)) {
                assertThat(refusal.toString())
                        .contains("OUT_OF_MEMORY", "quorate kube deleted -c shop --since");
            }
            QUORATE.start("kube", "deleted", "-c", "shop")
                    .await()
                    .expectRefusal(
                            1,
                            "out of memory",
                            "Nothing was changed.",
                            "QUORATE_JAVA_OPTS='-XX:TieredStopAtLevel=1 -Xmx1g' quorate kube"
                                    + " deleted -c shop");

            etcd.put("/later", new byte[0]);
            awaitArchived(api, daemon);
        }
    }

    /// Writes objects as terminating, and deletes them, 50 in each revision.
    private static void delete(KeyValueClient etcd, String resource, String name, String value)
            throws Exception {
        for (int batch = 0; batch < PODS / 50; batch++) {
            String prefix = "/registry/%s/shop/web%d-".formatted(resource, batch);
            var writes = new ArrayList<Write>();
            for (int i = 0; i < 50; i++) {
                byte[] key = (prefix + i + name).getBytes(UTF_8);
                writes.add(new Write(key, Optional.of(value.getBytes(UTF_8)), 0));
            }
            for (List<Write> half : List.of(writes.subList(0, 25), writes.subList(25, 50))) {
                assertThat(etcd.writeUnlessChanged(half)).isPresent();
            }
            etcd.deletePrefix(prefix);
        }
    }

    /// Asks two questions at once that are not equal, and so do not share their work.
    private static List<JsonNode> askTwice(ApiClient api, int status) throws Exception {
        try (var other = new BackgroundTask<>("other", () -> api.get(PLAN + "?other", status))) {
            return List.of(api.get(PLAN, status), other.get());
        }
    }

    private static void awaitArchived(ApiClient api, RunningCommand daemon) {
        await("the archive has all changes")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .failFast("the daemon has exited", () -> !daemon.isRunning())
                .ignoreExceptions()
                .until(() -> {
                    var status = api.get("/clusters/{name}", 200);
                    return status.at("/protection/archivedRevision")
                            .equals(status.path("revision"));
                });
    }

    private static void awaitCounted(ApiClient api, int deletes) {
        await("the deletions are counted")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        api.get("/clusters/{name}/activity", 200).findValues("deletes").stream()
                                        .mapToLong(count -> count.asLong(0))
                                        .sum()
                                >= deletes);
    }
}
