package dev.quorate.tests.local.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests what a team with several clusters does, as `docs/guide/fleet.md` describes it.
class FleetIT {
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: %s, labels: {team: %s}}
            spec:
              version: 3.6.18
              members: 1
              hosts: [{name: a, local: true}]
              etcd: {flags: {snapshot-count: 5000}}
              backup: {store: "file://%s"}
            """;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @AutoClose private final Receiver receiver = new Receiver();
    @TempDir private Path directory;

    FleetIT() throws IOException {}

    private String spec(String name, String team) throws IOException {
        Path file = directory.resolve(name + ".yaml");
        Path store = Files.createDirectories(directory.resolve("store"));
        return Files.writeString(file, SPEC.formatted(name, team, store)).toString();
    }

    private CommandRun applyThroughAPipe(String file, String options) throws Exception {
        var pipe = List.of("sh", "-c", "cat \"$0\" | \"$@\"", file);
        return quorate.startThrough(pipe, ("cluster apply -f - " + options).split(" ")).await();
    }

    @Test
    void pipelineFindsAndAppliesAChange() throws Exception {
        quorate.succeed("cluster", "create", "-f", spec("prod", "payments"));
        String changed = spec("prod", "search");

        CommandRun drift = applyThroughAPipe(changed, "--dry-run --exit-code").expect(16);
        quorate.succeed("cluster", "apply", "-f", changed, "--dry-run");
        applyThroughAPipe(changed, "--yes").expect(0);

        assertThat(drift.out() + drift.err()).contains("metadata.labels.team", "search");
        quorate.succeed("cluster", "apply", "-f", changed, "--dry-run", "--exit-code");
        assertThat(quorate.succeed("cluster", "spec", "-c", "prod").out()).contains("team: search");
    }

    @Test
    void daemonHasTheKitAndTheLabelsOfEachCluster() throws Exception {
        String prodKit = create("prod", "payments");
        String testKit = create("test", "search");
        Files.writeString(
                quorate.stateRoot().resolve("daemon.yaml"),
                "{labels: {team: sre, site: eu}, notifications: [{webhook: {url: '%s'}}]}"
                        .formatted(receiver.url("/hook")));
        quorate.succeed("backup", "now", "-c", "prod");
        assertThat(quorate.succeed("cluster", "list").out())
                .containsPattern("LAST BACKUP +RPO +LAST DRILL +QUOTA")
                .containsPattern("prod +HEALTHY .* \\d+s ago +\\S+ +never +0%");

        String kits = "--recovery-kit %s --recovery-kit %s".formatted(prodKit, testKit);
        quorate.start(("daemon run --listen 127.0.0.1:0 " + kits).split(" "));

        await().atMost(Receiver.DEADLINE)
                .ignoreExceptions()
                .untilAsserted(() -> {
                    assertThat(metrics())
                            .contains("quorate_cluster_info{cluster=\"prod\",team=\"payments\"} 1")
                            .contains("quorate_cluster_info{cluster=\"test\",team=\"search\"} 1");
                    assertThat(recipientsOfTheDaemon())
                            .contains(backupRecipient(prodKit), backupRecipient(testKit));
                });
        quorate.succeed("cluster", "pause", "-c", "test", "--reason", "a test", "--yes");
        var labels = receiver.await("/hook", "QuorateRepairPaused", "firing").path("labels");
        assertThat(labels.path("team").asString()).isEqualTo("search");
        assertThat(labels.path("site").asString()).isEqualTo("eu");
    }

    /// Returns the path of the new cluster's kit.
    private String create(String name, String team) throws IOException {
        String kit = directory.resolve(name + ".kit").toString();
        quorate.succeed("cluster", "create", "-f", spec(name, team), "--recovery-kit", kit);
        return kit;
    }

    private String metrics() throws IOException {
        URI link = URI.create(quorate.succeed("ui").out().strip());
        try (var page = link.resolve("/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private String recipientsOfTheDaemon() throws IOException {
        return Files.readString(
                quorate.stateRoot().resolve("clusters/prod/records/daemon-recipients.json"));
    }

    private static String backupRecipient(String kit) throws IOException {
        return Files.readAllLines(Path.of(kit)).stream()
                .filter(line -> line.startsWith("# backup-recipient: "))
                .findFirst()
                .orElseThrow()
                .substring("# backup-recipient: ".length());
    }
}
