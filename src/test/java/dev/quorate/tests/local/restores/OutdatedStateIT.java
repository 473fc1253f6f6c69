package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests a manager whose state is older than the cluster, and clusters that move to other hosts.
class OutdatedStateIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void recognizesFinishedRestoreAndKeepsLaterWrites() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        put(cluster, "good");
        run("backup now -c dev").expect(0);
        put(cluster, "bad");
        var restore = "restore run -c dev --latest --in-place --confirm dev";
        var saved = run(restore + " -o json").expect(0).json().path("savedBackup").asString();
        put(cluster, "later");
        var state = ManagerState.open(quorate.stateRoot()).cluster("dev").orElseThrow();
        var unfinished = state.record().in(ClusterRecord.State.RESTORING);

        state.write(unfinished);
        run(restore).expectRefusal(6, "has already finished");
        state.write(unfinished);
        assertThat(cluster.status().path("health").asString()).isEqualTo("healthy");
        state.write(unfinished);
        run("backup now -c dev").expect(0);
        state.write(unfinished);
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        assertThat(
                        daemon.awaitCondition(
                                () -> state.record().state() == ClusterRecord.State.ACTIVE))
                .isTrue();
        daemon.kill();

        assertThat(get(cluster)).isEqualTo("later");
        assertThat(run(restore + " --dry-run").expect(0).err())
                .contains("has finished. This runs it again");
        run("backup release %s -c dev".formatted(saved)).expectRefusal(7, "exist nowhere else");
        assertThat(run("backup release %s -c dev --yes".formatted(saved)).expect(0).out())
                .contains("is released");
    }

    @Test
    void undoesLatestOfTwoRestoresThatTheStateDoesNotKnow() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        put(cluster, "first");
        var id = run("backup now -c dev -o json").expect(0).json().path("id").asString();
        saveState(cluster);
        var restore = "restore run -c dev --in-place --confirm dev --to-backup " + id;
        run(restore).expect(0);
        put(cluster, "second");
        var lineage = run(restore + " -o json").expect(0).json().path("lineage");
        rollBackState(cluster);

        var status = cluster.status();
        // The members are healthy, but this state knows no backup of their data.
        assertThat(status.path("conditions").findValuesAsString("reason"))
                .containsExactly("NoRestorePoint", "DaemonNotRunning");
        assertThat(status.path("lineage")).isEqualTo(lineage);
        assertThat(run("restore undo -c dev --confirm dev").expect(0).err())
                .contains("Data loss  every write since the last restore");
        assertThat(get(cluster)).isEqualTo("second");

        // Now only the store knows of the three replacements.
        put(cluster, "third");
        run("backup now -c dev").expect(0);
        cluster.remove();
        rollBackState(cluster);
        run("dr recover-quorum -c dev --confirm dev").expect(0);
        assertThat(get(cluster)).isEqualTo("third");
    }

    @Test
    void outdatedSpecNeitherRemovesMembersNorDowngrades() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        run("cluster scale 1 -c dev --yes").expect(0);
        saveState(cluster);
        run("cluster scale 3 -c dev --yes").expect(0);
        run("cluster upgrade 3.7.5 -c dev --yes").expect(0);
        rollBackState(cluster);

        assertThat(RemedyJson.text(cluster.status().path("next"))).contains("cluster take-over");
        run("cluster apply -c dev --yes").expectRefusal(6, "is outdated");
        run("cluster take-over -c dev --confirm dev").expect(0);
        run("cluster apply -c dev --yes").expect(0);

        var status = cluster.status();
        assertThat(CreatedCluster.each(status, "version"))
                .containsExactly("3.7.5", "3.7.5", "3.7.5");
        assertThat(status.toString()).doesNotContain("RolloutIncomplete");
    }

    @Test
    void refusesToLeaveVotersOnHostsThatTheSpecLacks() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        run("backup now -c dev").expect(0);
        saveState(cluster);
        run("cluster scale 3 -c dev --yes").expect(0);
        rollBackState(cluster);
        Files.delete(quorate.stateRoot().resolve("store/dev/claim.json"));
        goBack();
        var advice = "quorate cluster apply -c dev -f SPEC";

        assertThat(RemedyJson.text(cluster.status().path("next")))
                .contains(advice)
                .doesNotContain("member re");
        run("cluster apply -c dev --yes").expectRefusal(6, advice);
        run("restore run -c dev --latest --in-place --confirm dev")
                .expectRefusal(6, "dev-2 (not in the spec)", advice);
        assertThat(quorate.memberProcesses()).hasSize(3);
    }

    /// No store has the newer spec.
    private void goBack() {
        run("cluster take-over -c dev --confirm dev --override newer-settings --reason lost")
                .expect(0);
    }

    private void saveState(CreatedCluster cluster) throws Exception {
        copy(cluster.directory(), directory.resolve("state"));
    }

    /// Keeps the certificates, because local members read theirs from the state directory.
    private void rollBackState(CreatedCluster cluster) throws Exception {
        Directories.delete(directory.resolve("state/pki"));
        copy(cluster.directory().resolve("pki"), directory.resolve("state/pki"));
        Directories.delete(cluster.directory());
        copy(directory.resolve("state"), cluster.directory());
    }

    private static void copy(Path from, Path to) throws Exception {
        assertThat(new ProcessBuilder("cp", "-a", from.toString(), to.toString()).start().waitFor())
                .isZero();
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private static void put(CreatedCluster cluster, String value) throws Exception {
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "config", value);
    }

    private static String get(CreatedCluster cluster) throws Exception {
        return cluster.etcdctl(
                        cluster.endpoints().getFirst(), "get", "config", "--print-value-only")
                .strip();
    }
}
