package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import dev.quorate.Failure;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// Tests in-place restore, its undo and quorum recovery on local clusters.
class InPlaceIT {
    private static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final long BUMP = 1_000_000_000L;

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void restoresAndUndoesOneMemberWhileClientsStayConnected() throws Exception {
        restoreAndUndo(1);
    }

    @Test
    @Tag("journey")
    void restoresAndUndoesThreeMembersWhileClientsStayConnected() throws Exception {
        restoreAndUndo(3);
    }

    private void restoreAndUndo(int members) throws Exception {
        var cluster = quorate.create("dev", members, VERSION);
        var endpoints = cluster.endpoints();
        var first = endpoints.getFirst();
        long good = put(cluster, first, "config", "good");
        quorate.succeed("backup", "now", "-c", "dev");
        var outdated = backups("id");
        put(cluster, first, "config", "bad");
        var restore = "restore run -c dev --in-place --to-revision " + good;
        quorate.run(words("restore undo -c dev")).expectRefusal(6, "never been restored in place");
        quorate.run(words("dr recover-quorum -c dev")).expectRefusal(6, "has quorum");
        quorate.run(words(restore + " --yes")).expectRefusal(7, "--confirm dev");
        quorate.run(words(restore + " --no-bump")).expect(2);
        assertThat(quorate.succeed(words(restore + " --dry-run")).err())
                .containsSubsequence(
                        "stop dev-" + members,
                        "quarantine the data of dev-1",
                        "start dev-" + (members + 1));

        try (var writer = RecordingWriter.to(cluster)) {
            var watcher = watch(cluster, first, good);
            var restored = quorate.succeed(words(restore + " --confirm dev -o json")).json();
            long served = restored.path("servedRevision").asLong();

            assertThat(served).isGreaterThan(good + BUMP);
            assertThat(cluster.endpoints()).isEqualTo(endpoints);
            assertThat(get(cluster, first, "config")).isEqualTo("good");
            assertCompacted(watcher);
            assertThat(held())
                    .containsExactly(restored.path("savedBackup").asString())
                    .doesNotContainAnyElementsOf(outdated);
            assertThat(
                            quorate.succeed(words("restore plan -c dev --latest -o json"))
                                    .json()
                                    .path("lineage"))
                    .isEqualTo(restored.path("lineage"));
            writer.awaitProgress();
            writer.stop();

            long last = put(cluster, first, "config", "discarded");
            watcher = watch(cluster, first, last);
            var undo = quorate.succeed(words("restore undo -c dev --confirm dev -o json"));

            assertThat(undo.err()).contains("Data loss  %d revisions".formatted(last - served));
            assertThat(undo.json().path("servedRevision").asLong()).isEqualTo(last + BUMP);
            assertThat(get(cluster, first, "config")).isEqualTo("bad");
            assertCompacted(watcher);
            assertThat(held())
                    .as("each has writes that exist nowhere else")
                    .containsExactly(
                            restored.path("savedBackup").asString(),
                            undo.json().path("savedBackup").asString());
            assertThat(writer.losses(cluster))
                    .as("only the writes to the restored cluster are discarded")
                    .isNotEmpty()
                    .allMatch(loss -> loss.matches(".* of revision \\d{10} is missing"));
        }
        assertThat(cluster.status().toString()).doesNotContain("outside Quorate");
        assertThat(CreatedCluster.each(cluster.status(), "name"))
                .hasSize(members)
                .endsWith("dev-" + 3 * members);
        assertThat(quorate.memberProcesses()).hasSize(members);
        assertThat(cluster.directory().resolve("scratch")).isEmptyDirectory();
    }

    @Test
    void takesNoSnapshotOfArchivedStateOrOfRestoredData() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        quorate.succeed(words("backup schedule pause snapshot -c dev --reason test"));
        daemon();
        var base = backups("id").getLast();
        long good = put(cluster, first, "config", "good");
        awaitArchived(good);
        put(cluster, first, "config", "bad");

        var restore = "restore run -c dev --in-place --confirm dev -o json --to-revision ";
        var restored = quorate.succeed(words(restore + good)).json();

        assertThat(held()).containsExactly(base);
        assertThat(restored.path("savedBackup").asString()).isEqualTo(base);
        long later = put(cluster, first, "config", "later");
        awaitArchived(later);
        assertThat(backups("sourceMember")).containsExactly("dev-1", "in-place restore");
        assertThat(
                        quorate.succeed(
                                        words(
                                                "backup show -c dev -o json "
                                                        + backups("id").getLast()))
                                .json()
                                .at("/verification/level")
                                .asString())
                .isEqualTo("hashkv");

        cluster.deleteQuarantinedData();
        quorate.succeed(words("restore undo -c dev --confirm dev"));
        assertThat(get(cluster, first, "config")).isEqualTo("bad");
        quorate.succeed(words(restore + later));
        assertThat(get(cluster, first, "config")).isEqualTo("later");
        assertThat(backups("sourceMember"))
                .containsOnlyOnce("dev-1")
                .filteredOn("in-place restore"::equals)
                .hasSize(3);
        assertThat(backups("id")).hasSize(4);
        put(cluster, first, "config", "last");
        assertThat(quorate.succeed(words("backup now -c dev -o json")).json().path("suspicions"))
                .isEmpty();
        quorate.succeed(words("backup verify -c dev --all"));
    }

    @Test
    void datesStoredFileBetweenOldAndNewMembers() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        quorate.succeed(words(restoreOfSnapshotFile(cluster)));

        var steps = state().journal().operations().getLast().entries();
        var started =
                steps.stream()
                        .filter(entry -> entry.step().orElse(null) instanceof PlanStep.StartMember)
                        .findFirst();
        var stopped =
                steps.stream()
                        .filter(entry -> entry.step().orElse(null) instanceof PlanStep.StopMember)
                        .toList()
                        .getLast();
        assertThat(Instant.parse(backups("takenAt").getLast()))
                .isBetween(stopped.at(), started.orElseThrow().at());
    }

    @Test
    void savesStateUnlessIntactBackupsHaveAllOfIt() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        var restore = restoreOfSnapshotFile(cluster) + " -o json";
        quorate.succeed(words("backup schedule pause snapshot -c dev --reason test"));
        assertThat(savesState(restore)).as("no backup").isTrue();
        assertThat(savesState(restore)).as("no change").isFalse();

        cluster.etcdctl(first, "role", "add", "reader");
        assertThat(savesState(restore)).as("new role").isTrue();

        corruptNewest("snapshots", "data.zst");
        assertThat(savesState(restore)).as("corrupt snapshot").isTrue();

        var daemon = quorate.start("daemon", "run", "--listen", "off");
        awaitArchived(put(cluster, first, "config", "archived"));
        daemon.kill();
        put(cluster, first, "config", "not archived");
        assertThat(savesState(restore)).as("archive behind").isTrue();

        daemon = quorate.start("daemon", "run", "--listen", "off");
        awaitArchived(put(cluster, first, "config", UUID.randomUUID().toString()));
        daemon.kill();
        corruptNewest("log", "");
        assertThat(savesState(restore)).as("corrupt segment").isTrue();
    }

    @Test
    void undoesARestoreThatFailsVerification() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        var restore = restoreOfSnapshotFile(cluster);
        put(cluster, first, "config", "kept");
        var otherData = quorate.stateRoot().resolve("other.db");
        quorate.succeed(words("backup now -c dev"));
        quorate.succeed(words("restore run -c dev --latest --to-file " + otherData));
        killAfter(cluster, restore, "StartMember", "dev-2");
        // The member already has its data, so only the comparison reads this file.
        var snapshot = state().snapshot(state().record().incarnation());
        var matching = Files.readAllBytes(snapshot);
        Files.move(otherData, snapshot, REPLACE_EXISTING);

        var failed = quorate.run(words(restore)).expect(Failure.MISMATCH.exitCode());

        assertThat(failed.err())
                .contains("serve unverified data", "next:  quorate restore undo -c dev");
        var status = quorate.run(words("cluster status dev"));
        assertThat(status.out()).contains("serve unverified data");
        assertThat(status.err())
                .contains("Next: quorate restore undo -c dev")
                .doesNotContain("resume");
        // As after a compaction, a second comparison would find no difference.
        Files.write(snapshot, matching);
        assertThat(quorate.run(words(restore)).expect(Failure.MISMATCH.exitCode()).err())
                .contains("serve unverified data");
        quorate.succeed(words("restore undo -c dev --confirm dev"));
        assertThat(get(cluster, first, "config")).isEqualTo("kept");
    }

    private boolean savesState(String restore) {
        var before = backups("id");
        var saved = quorate.succeed(words(restore)).json().path("savedBackup").asString();
        assertThat(held()).contains(saved);
        return !before.contains(saved);
    }

    /// Flips a bit before the footer of a segment, so that the object is still listed.
    private void corruptNewest(String folder, String suffix) throws Exception {
        try (var files = Files.walk(quorate.stateRoot().resolve("store/dev/" + folder))) {
            var file =
                    files.filter(path ->
                                    Files.isRegularFile(path) && path.toString().endsWith(suffix))
                            .max(Comparator.comparingLong(path -> path.toFile().lastModified()))
                            .orElseThrow();
            var bytes = Files.readAllBytes(file);
            bytes[bytes.length / 4] ^= 1;
            Files.write(file, bytes);
        }
    }

    @Test
    void resumesKilledRestoreAndUndoWithoutInterferenceFromDaemon() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        var first = cluster.endpoints().getFirst();
        var daemon = daemon();
        long good = put(cluster, first, "config", "good");
        awaitArchived(put(cluster, first, "config", "bad"));

        var restore = "restore run -c dev --in-place --confirm dev --to-revision " + good;
        killAfter(cluster, restore, "StopMember", "dev-2");
        await().atMost(DEADLINE)
                .until(() -> daemon.errors().contains("in-place restore has not finished"));

        assertThat(MemberProcess.on(cluster.dataDirectory("local-1"))).isEmpty();
        assertThat(RemedyJson.text(cluster.status().path("next")))
                .contains("quorate " + restore.replace(" --confirm dev", ""));
        quorate.run(words("member start -c dev --yes"))
                .expectRefusal(6, restore.replace(" --confirm dev", ""));
        quorate.run(words("cluster apply -c dev --yes"))
                .expectRefusal(6, restore.replace(" --confirm dev", ""));
        var resumed = quorate.succeed(words(restore));
        assertThat(resumed.err()).contains("resumes the restore");
        assertThat(resumed.out()).doesNotContain("unavailable for");
        assertThat(get(cluster, first, "config")).isEqualTo("good");
        awaitArchived(put(cluster, first, "config", "discarded"));

        // Without the quarantined data, the backups are the source.
        cluster.deleteQuarantinedData();
        var undo = "restore undo -c dev --confirm dev";
        killAfter(cluster, undo, "StartMember", "dev-7");
        quorate.succeed(words(undo));

        assertThat(get(cluster, first, "config")).isEqualTo("bad");
        awaitArchived(put(cluster, first, "later", "1"));
        var crashed = cluster.process("local-2");
        crashed.kill();
        await().atMost(DEADLINE)
                .until(() -> MemberProcess.on(cluster.dataDirectory("local-2")).isPresent());
    }

    @Test
    void undoesUnfinishedRestoreOfSnapshotFile() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        var restore = restoreOfSnapshotFile(cluster);
        put(cluster, first, "config", "kept");

        killAfter(cluster, restore, "QuarantineData", "dev-1");
        quorate.succeed(words("restore undo -c dev --confirm dev"));

        assertThat(get(cluster, first, "config")).isEqualTo("kept");
        assertThat(cluster.directory().resolve("scratch")).isEmptyDirectory();
        try (var files = Files.list(cluster.dataDirectory("local-1").getParent())) {
            assertThat(files).noneMatch(path -> path.toString().endsWith(".restoring"));
        }
    }

    @Test
    void losesNoWritesWhenKilledDuringClosingBackup() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        var restore = restoreOfSnapshotFile(cluster);
        killDuringClosingBackup(cluster, restore, "dev-2");
        put(cluster, first, "config", "acknowledged");
        assertThat(quorate.succeed(words(restore)).err()).contains("resumes the restore");
        assertThat(get(cluster, first, "config")).isEqualTo("acknowledged");
        assertThat(CreatedCluster.each(cluster.status(), "name")).containsExactly("dev-2");
        var earlier = held();
        killDuringClosingBackup(cluster, restore, "dev-3");
        long unfinished = put(cluster, first, "config", "only saved");
        quorate.succeed(words("restore undo -c dev --confirm dev"));
        assertThat(get(cluster, first, "config")).isEqualTo("acknowledged");
        assertThat(held())
                .hasSize(3)
                .containsAll(earlier)
                .anyMatch(id -> id.endsWith("-" + unfinished));
    }

    @Test
    void undoThatStartsOverKeepsItsSourceAndTheVersionThatMembersRan() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var first = cluster.endpoints().getFirst();
        var restore = restoreOfSnapshotFile(cluster);
        put(cluster, first, "config", "original");
        quorate.succeed(words(restore));
        put(cluster, first, "config", "discarded");
        // An upgrade stores its version before it restarts any member.
        var spec = cluster.directory().resolve("cluster.yaml");
        Files.writeString(spec, Files.readString(spec).replace(VERSION, "3.7.5"));
        var undo = "restore undo -c dev --confirm dev";
        killAfter(cluster, undo, "QuarantineData", "dev-2");
        Files.delete(
                cluster.directory().resolve("scratch/" + state().record().incarnation() + ".db"));
        assertThat(quorate.succeed(words(undo)).err()).contains("replaces an unfinished restore");
        assertThat(get(cluster, first, "config")).isEqualTo("original");
        assertThat(CreatedCluster.each(cluster.status(), "version")).containsExactly(VERSION);
        assertThat(spec).content().doesNotContain("3.7.5");
    }

    @Test
    void restoresPointFromBeforeDowngradeWithItsOwnVersion() throws Exception {
        var cluster = quorate.create("dev", 3, "3.7.5");
        var first = cluster.endpoints().getFirst();
        long newer = put(cluster, first, "config", "newer");
        quorate.succeed(words("cluster upgrade %s -c dev --yes".formatted(VERSION)));
        put(cluster, first, "config", "older");
        var backups = quorate.succeed(words("backup list -c dev -o json")).json().path("items");
        var id =
                backups.valueStream()
                        .filter(backup -> backup.toString().contains("3.7.5"))
                        .findFirst()
                        .orElseThrow()
                        .path("id")
                        .asString();
        var run =
                quorate.succeed(
                        words("restore run -c dev --in-place --confirm dev --to-backup " + id));
        assertThat(run.err()).contains("cannot read this backup");
        assertThat(run.out()).contains("Restored revision " + newer);
        assertThat(CreatedCluster.each(cluster.status(), "version")).containsOnly("3.7.5");
        quorate.succeed(words("restore undo -c dev --confirm dev"));
        assertThat(get(cluster, first, "config")).isEqualTo("older");
    }

    @Test
    @Tag("journey")
    void recoversQuorumWithAllWritesAfterTwoDisksAreLost() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        quorate.succeed(words("backup now -c dev"));
        try (var writer = RecordingWriter.to(cluster)) {
            writer.stop();
            // A write through the survivor shows that it has applied all earlier writes.
            put(cluster, cluster.endpoints().getLast(), "config", "latest");
            cluster.wipe("local-1");
            cluster.wipe("local-2");

            quorate.succeed(words("dr recover-quorum -c dev --confirm dev"));

            writer.verifyAllPresent(cluster);
        }
        assertThat(CreatedCluster.each(cluster.status(), "state"))
                .containsExactly("healthy", "healthy", "healthy");
    }

    @Test
    void turnsAuthenticationOffOnlyWithAnOverride() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        String restore = restoreOfSnapshotFile(cluster);
        for (var command :
                List.of("user add root:secret", "user grant-role root root", "auth enable")) {
            cluster.etcdctl(cluster.endpoints().getFirst(), words(command));
        }

        quorate.run(words(restore))
                .expectRefusal(6, "turn authentication off", "--override auth-off");
        quorate.succeed(words("backup now -c dev"));
        cluster.wipe("local-1");
        quorate.run(words(restore)).expectRefusal(6, "turn authentication off");

        quorate.succeed(words(restore + " --override auth-off --reason test"));
        assertThat(cluster.etcdctl(cluster.endpoints().getFirst(), "auth", "status"))
                .contains("Status: false");
    }

    @Test
    void recoversQuorumWithAuthenticationAndWithoutAnyBackupOnOldestEtcd() throws Exception {
        var cluster = quorate.create("dev", 3, "3.4.23");
        var survivor = cluster.endpoints().getLast();
        for (var command :
                List.of(
                        "user add root:secret",
                        "user grant-role root root",
                        "user add quorate:secret",
                        "user grant-role quorate root",
                        "auth enable")) {
            cluster.etcdctl(survivor, words(command));
        }
        put(cluster, survivor, "config", "latest");
        cluster.wipe("local-1");
        cluster.wipe("local-2");

        var run = quorate.succeed(words("dr recover-quorum -c dev --confirm dev"));

        assertThat(run.err()).contains("no backup of this data exists");
        assertThat(get(cluster, survivor, "config")).isEqualTo("latest");
        assertThat(cluster.etcdctl(survivor, "user", "list")).contains("quorate", "root");
    }

    private RunningCommand daemon() throws Exception {
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        awaitArchived(1);
        return daemon;
    }

    private void awaitArchived(long revision) {
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        quorate.run(words("restore plan -c dev --to-revision " + revision))
                                        .exitCode()
                                == 0);
    }

    private void killAfter(CreatedCluster cluster, String command, String step, String member)
            throws Exception {
        var running = quorate.start(words(command));
        assertThat(running.awaitCondition(() -> cluster.hasCompletedStep(step, member)))
                .as(running.errors())
                .isTrue();
        running.kill();
    }

    private void killDuringClosingBackup(CreatedCluster cluster, String command, String member)
            throws Exception {
        var locks = state().locks();
        var running = quorate.start(words(command));
        assertThat(
                        running.awaitCondition(() ->
                                cluster.hasCompletedStep("StartMember", member)
                                        && locks.holder(Role.BACKUP).isPresent()))
                .as(running.errors())
                .isTrue();
        running.kill();
    }

    /// Saves a snapshot, and returns the command that restores it.
    private String restoreOfSnapshotFile(CreatedCluster cluster) throws Exception {
        var file = quorate.stateRoot().resolve("old.db").toString();
        cluster.etcdctl(cluster.endpoints().getFirst(), "snapshot", "save", file);
        return "restore run -c dev --in-place --confirm dev --from-file " + file;
    }

    private StoredClusterState state() throws Exception {
        return ManagerState.open(quorate.stateRoot()).cluster("dev").orElseThrow();
    }

    private List<String> backups(String field) {
        return quorate.succeed(words("backup list -c dev -o json"))
                .json()
                .path("items")
                .valueStream()
                .map(backup -> backup.path(field).asString())
                .toList();
    }

    private List<String> held() {
        return quorate.succeed(words("backup list -c dev -o json"))
                .json()
                .path("items")
                .valueStream()
                .filter(backup -> backup.path("held").asBoolean())
                .map(backup -> backup.path("id").asString())
                .toList();
    }

    private static long revision(JsonNode plan, String source) {
        return SurvivorIT.source(plan, source).path("revision").asLong();
    }

    /// etcdctl reconnects, and exits only when the server cancels the watch.
    private static Future<String> watch(CreatedCluster cluster, Endpoint endpoint, long revision)
            throws Exception {
        // The watch must outlast the restore. The deadline for its result starts afterward.
        var etcdctl = new Etcdctl(cluster.programs(), cluster.tls(), Duration.ofMinutes(10));
        var task =
                new FutureTask<>(
                        () -> etcdctl.run(endpoint, "", "watch", "config", "--rev=" + revision));
        Thread.startVirtualThread(task);
        return task;
    }

    private static void assertCompacted(Future<String> watcher) {
        assertThat(watcher)
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withMessageContaining("required revision has been compacted");
    }

    private static long put(CreatedCluster cluster, Endpoint endpoint, String key, String value)
            throws Exception {
        return new JsonMapper()
                .readTree(cluster.etcdctl(endpoint, "put", key, value, "-w", "json"))
                .path("header")
                .path("revision")
                .asLong();
    }

    private static String get(CreatedCluster cluster, Endpoint endpoint, String key)
            throws Exception {
        return cluster.etcdctl(endpoint, "get", key, "--print-value-only").strip();
    }

    private static String[] words(String command) {
        return Stream.of(command.split(" ")).toArray(String[]::new);
    }
}
