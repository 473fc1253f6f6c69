package dev.quorate.tests.local.schedules;

import static dev.quorate.tests.local.schedules.SecondaryCluster.DEADLINE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Tests `backup copy`, the daemon's copy to a secondary store, and a change of store.
class SecondaryStoreIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path root;
    private String there = "";

    @BeforeEach
    void createDirectory() throws IOException {
        there = " --store file://" + Files.createDirectory(root.resolve("second"));
    }

    private SecondaryCluster create() throws Exception {
        return SecondaryCluster.create(
                quorate, "{store: 'file://%s'}".formatted(root.resolve("second")));
    }

    private String fingerprint() throws IOException {
        var manifest = Files.readString(quorate.stateRoot().resolve("store/prod/cluster.json"));
        return new JsonMapper().readTree(manifest).path("signer").path("fingerprint").asString();
    }

    private static String backUp(SecondaryCluster cluster) {
        return cluster.run("backup now -c prod -o json").expect(0).json().path("id").asString();
    }

    private static void awaitStatus(SecondaryCluster cluster, String text) {
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(cluster.scheduled().status().out()).contains(text));
    }

    @Test
    void newMachineRecoversFromSecondaryAfterPrimaryIsLost() throws Exception {
        var cluster = create();
        var identity = cluster.scheduled().encrypt(root);
        var recipient =
                Pattern.compile("age1\\w+")
                        .matcher(Files.readString(identity))
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group();
        cluster.addToBackup("escrow: {recipients: [%s]}".formatted(recipient));
        var port = TestPorts.free();
        var daemon = cluster.scheduled().startDaemon(port);
        await().atMost(DEADLINE)
                .until(() ->
                        cluster.scheduled()
                                .status()
                                .json()
                                .path("protection")
                                .path("lastSnapshotId")
                                .isString());
        cluster.scheduled().awaitArchived("after-the-snapshot");

        cluster.awaitCopy();

        assertThat(cluster.run("cluster status prod").out())
                .containsPattern("Secondary +file://\\S+/second/prod;\\s+\\S+\\s+behind")
                .doesNotContain("secondary store");
        assertThat(ScheduledCluster.metrics(port)).contains("quorate_secondary_lag_seconds");
        assertThat(cluster.run("dr runbook -c prod").out())
                .contains("Secondary store", there.strip());
        daemon.kill();
        var keys = " --trust %s --identity %s".formatted(fingerprint(), identity);
        DurableFiles.deleteTree(quorate.stateRoot().resolve("store"));
        var machine = root.resolve("machine");
        var file = root.resolve("restored.db");
        SecondaryCluster.run(
                        machine,
                        "restore run -c prod --latest --yes --to-file " + file + there + keys)
                .expect(0);
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                .contains("after-the-snapshot");
        var recovered =
                SecondaryCluster.run(machine, "dr recover-manager --dry-run" + there + keys)
                        .expect(0);
        assertThat(recovered.err() + recovered.out()).contains("- backup.secondary.store");
    }

    @Test
    void hangingSecondaryDelaysNothingAndCatchesUpWithItsOwnCredentials() throws Exception {
        var server = S3Server.shared();
        server.createBucket("secondary");
        try (var proxy = FaultyProxy.inFrontOf(server.endpoint())) {
            proxy.setBehavior(_ -> new FaultyProxy.Action.Hang());
            var cluster =
                    SecondaryCluster.create(
                            quorate, SecondaryCluster.bucket("secondary", proxy.endpoint()));
            var environment = new ArrayList<>(List.of("env"));
            SecondaryCluster.credentials(root)
                    .forEach((name, value) -> environment.add(name + "=" + value));
            var daemon = quorate.startThrough(environment, "daemon", "run", "--listen", "off");
            await().atMost(DEADLINE).until(() -> !proxy.requests().isEmpty());

            cluster.scheduled().awaitArchived("during-the-outage");
            var id = backUp(cluster);
            cluster.run("backup schedule run retention -c prod --wait").expect(0);

            // The first copy still waits, because it has reported neither success nor failure.
            assertThat(cluster.scheduled().record("secondary.json")).doesNotExist();
            proxy.setBehavior(_ -> new FaultyProxy.Action.Answer(403, "AccessDenied"));
            awaitStatus(cluster, "SecondaryFailing");
            assertThat(cluster.scheduled().status().out())
                    .contains("cannot copy to s3://secondary", "quorate backup copy -c prod");

            proxy.setBehavior(FaultyProxy.Action.Forward::new);
            cluster.awaitCopy();
            assertThat(cluster.scheduled().status().out()).doesNotContain("SecondaryFailing");
            assertThat(proxy.requests())
                    .anyMatch(request ->
                            request.method().equals("PUT")
                                    && request.target().contains(id.split("-", -1)[0]));

            proxy.setBehavior(_ -> new FaultyProxy.Action.Hang());
            proxy.clearRequests();
            cluster.scheduled().awaitArchived("before-the-stop");
            await().atMost(DEADLINE).until(() -> !proxy.requests().isEmpty());
            ScheduledCluster.signal(daemon.pid(), "TERM");
            assertThat(daemon.await().expect(0).err()).doesNotContain("did not stop in time");

            proxy.setBehavior(FaultyProxy.Action.Forward::new);
            var copy =
                    "backup copy -c prod --to s3://secondary/manual --to-s3-profile dr"
                            + " --to-s3-path-style --to-s3-endpoint "
                            + proxy.endpoint();
            assertThat(quorate.startThrough(environment, copy.split(" ")).await().expect(0).out())
                    .startsWith("Copied ");
        }
    }

    @Test
    void drillsAlternateAndSuccessOnPrimaryDoesNotHideDamagedSecondary() throws Exception {
        var cluster = create();
        var id = backUp(cluster);
        cluster.scheduled().drills("0 0 29 2 *");
        // An attacker cannot prevent drills with an object that the copy skips.
        Files.writeString(
                quorate.stateRoot().resolve("store/prod/lineages/choice-000009.json"), "{}");
        var daemon = cluster.scheduled().startDaemon();
        cluster.scheduled().awaitArchived("key");
        cluster.awaitCopy();
        ScheduledCluster.signal(daemon.pid(), "TERM");
        daemon.await().expect(0);
        var drill = "backup schedule run drill -c prod";

        var status = cluster.scheduled().record("secondary.json");
        var current = Files.readString(status);
        Files.writeString(status, current.replaceAll("\"20\\d\\d-", "\"2001-"));
        assertThat(cluster.run(drill).expect(0).out()).doesNotContain("secondary");
        assertThat(cluster.scheduled().status().out()).contains("skipped 1 object");
        Files.writeString(status, current);

        assertThat(cluster.run(drill).expect(0).out()).contains("passed", "(secondary store)");
        assertThat(cluster.run(drill).expect(0).out())
                .contains("passed")
                .doesNotContain("secondary");
        assertThat(cluster.run("dr status -c prod -o json").json().path("items")).hasSize(3);

        try (var files = Files.walk(root.resolve("second"))) {
            for (var data : files.filter(file -> file.endsWith("data.zst")).toList()) {
                Files.delete(data);
                Files.writeString(data, id);
            }
        }
        assertThat(cluster.run(drill).exitCode()).isNotZero();
        cluster.run(drill).expect(0);
        assertThat(cluster.scheduled().status().out())
                .contains("secondary store, drill", "quorate dr drill -c prod" + there);
    }

    @Test
    void daemonPrunesSecondaryExceptForHeldBackups() throws Exception {
        var cluster = create();
        var file = root.resolve("snapshot.db");
        cluster.run("backup export %s -c prod --to-file %s".formatted(backUp(cluster), file))
                .expect(0);
        // Retention removes an imported backup as soon as it is no longer held.
        var imported =
                cluster.run("backup import %s -c prod -o json".formatted(file))
                        .expect(0)
                        .json()
                        .path("id")
                        .asString();
        cluster.run("backup copy -c prod").expect(0);
        try (var files = Files.walk(quorate.stateRoot().resolve("store"))) {
            for (var hold : files.filter(each -> each.endsWith("hold.json")).toList()) {
                Files.delete(hold);
            }
        }
        cluster.scheduled().startDaemon();
        cluster.awaitCopy();
        assertThat(
                        cluster.run("backup prune -c prod --dry-run -o json" + there)
                                .expect(0)
                                .json()
                                .path("removed"))
                .isEmpty();

        cluster.run("backup release %s -c prod --yes".formatted(imported)).expect(0);
        cluster.run("backup schedule run retention -c prod --wait").expect(0);

        await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() ->
                        assertThat(cluster.run("backup list -c prod" + there).expect(0).out())
                                .doesNotContain(imported));
        assertThat(cluster.run("cluster history -c prod -o wide").expect(0).out())
                .containsPattern("backup-prune: remove 1 backup.* daemon ");
    }

    @Test
    void pruningSecondaryDoesNotExcuseLossInPrimary() throws Exception {
        var cluster = create();
        var oldest = backUp(cluster).split("-", -1)[0];
        var _ = backUp(cluster);
        var windowEnd = Instant.now().plusSeconds(2);
        await().until(() -> Instant.now().isAfter(windowEnd));
        var _ = backUp(cluster);
        cluster.run("backup copy -c prod").expect(0);
        assertThat(cluster.run("backup accept-loss -c prod").out()).contains("Nothing is missing");

        cluster.run("backup prune -c prod --keep 1 --window 1s --yes --confirm prod" + there)
                .expect(0);
        assertThat(cluster.run("backup list -c prod" + there).out()).doesNotContain(oldest);
        try (var files = Files.walk(quorate.stateRoot().resolve("store/prod/snapshots"))) {
            for (var folder : files.filter(each -> each.toString().endsWith(oldest)).toList()) {
                DurableFiles.deleteTree(folder);
            }
        }

        cluster.run("backup accept-loss -c prod").expectRefusal(7, "confirmation required");
    }

    @Test
    void changeOfStoreNamesOldStoreUntilPrintedCopyHasRun() throws Exception {
        var cluster = new SecondaryCluster(ScheduledCluster.create(quorate, "prod", "0 0 29 2 *"));
        var id = backUp(cluster);
        var old = "--store file://" + quorate.stateRoot().resolve("store");
        var spec =
                Files.writeString(
                        root.resolve("moved.yaml"),
                        Files.readString(cluster.spec())
                                .replace(
                                        "  backup:\n",
                                        "  backup:\n    store: file://%s\n"
                                                .formatted(root.resolve("second"))));
        var copy = "backup copy -c prod %s --to file://%s".formatted(old, root.resolve("second"));

        assertThat(cluster.run("cluster apply -c prod --dry-run -f " + spec).expect(0).err())
                .contains("older backups stay behind", "quorate " + copy + "\n");
        cluster.run("cluster apply -c prod --confirm prod -f " + spec).expect(0);
        assertThat(cluster.run("restore plan -c prod --latest").err())
                .contains("another store has backups", old);
        var _ = backUp(cluster);
        assertThat(cluster.run("restore plan -c prod --to-time now-1h").err())
                .contains("does not cover that time", old);

        assertThat(cluster.run(copy).expect(0).out()).startsWith("Copied 1 backup and 0 segments");
        cluster.run("restore plan -c prod --to-backup " + id).expect(0);
        cluster.run("backup verify -c prod --all").expect(0);
    }

    @Test
    void copyOnNewMachineNeedsTrustedKeyButNoIdentity() throws Exception {
        var cluster = create();
        var _ = cluster.scheduled().encrypt(root);
        var id = backUp(cluster);
        var machine = root.resolve("machine");
        var target = root.resolve("third");
        var source = "file://" + quorate.stateRoot().resolve("store");
        var copy = "backup copy -c prod --store %s --to file://%s".formatted(source, target);

        SecondaryCluster.run(machine, copy).expectRefusal(12, "--trust FINGERPRINT");
        SecondaryCluster.run(machine, copy + " --trust SHA256:wrong")
                .expectRefusal(12, "--trust FINGERPRINT");
        assertThat(target).doesNotExist();
        cluster.run("backup copy -c prod --to " + source)
                .expectRefusal(2, "the source and the target are both");
        cluster.run("backup copy -c prod --to-s3-profile dr").expectRefusal(2, "require --to");

        var trusted = copy + " --trust " + fingerprint();
        SecondaryCluster.run(machine, trusted).expect(0);
        assertThat(cluster.run("backup list -c prod --store file://" + target).out()).contains(id);
        Files.writeString(
                quorate.stateRoot().resolve("store/prod/lineages/choice-000009.json"), "{}");
        assertThat(SecondaryCluster.run(machine, trusted).expect(3).err())
                .contains(
                        "skipped 1 object",
                        "choice-000009.json",
                        "verify -c prod --store %s --all --trust".formatted(source));
    }

    @Test
    void doesNotCopyToTheMountPointOfAnUnmountedSecondary() throws Exception {
        var cluster = create();
        cluster.scheduled().startDaemon(TestPorts.free());
        cluster.scheduled().awaitArchived("first");
        cluster.awaitCopy();

        Files.move(root.resolve("second/prod"), root.resolve("unmounted"));

        awaitStatus(cluster, "the disk is not mounted");
        assertThat(root.resolve("second/prod")).doesNotExist();
    }
}
