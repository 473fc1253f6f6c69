package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.drill.KitCheck;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.TestServices;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;

/// Drills with a recovery kit on real etcd: by hand without a state, and on a schedule.
class KitDrillIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String CANNOT_RUN = "scheduled drills cannot run";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path root;

    @AfterEach
    void killMembers() {
        MemberProcess.killAll(root);
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    /// A kit needs a store outside the state directory.
    private CreatedCluster create() throws IOException {
        Path store = Files.createDirectory(root.resolve("store"));
        run("cluster create -c dev --local 1 --etcd-version 3.6.18 --store file://" + store)
                .expect(0);
        return quorate.cluster("dev", "3.6.18");
    }

    private Path issueKit() {
        Path kit = root.resolve("dev.kit");
        run("cluster apply -c dev --yes --recovery-kit " + kit).expect(0);
        run("backup now -c dev").expect(0);
        return kit;
    }

    @Test
    void drillsWithoutAStateAndNamesWhatTheKitCannotOpen() throws Exception {
        create().encrypt(root);
        String earlier = run("backup now -c dev -o json").expect(0).json().path("id").asString();
        String[] drill = {"dr", "drill", "--recovery-kit", issueKit().toString()};
        Path empty = root.resolve("empty");

        CommandRun stateless = new InProcessCli(empty).run(drill).expect(3);

        assertThat(stateless.out())
                .contains(
                        "opens the newest backup and the escrow",
                        "Cannot open    " + earlier + ": encrypted for age1",
                        "Drill passed");
        assertThat(empty.resolve("clusters")).doesNotExist();
        run("dr status -c dev").expect(3);

        run("backup prune -c dev --keep 1 --window 0s --confirm dev").expect(0);
        var recorded = run(String.join(" ", drill) + " -o json").expect(0).json();
        assertThat(recorded.path("passed").asBoolean()).isTrue();
        assertThat(recorded.at("/recoveryKit/opened").asInt()).isEqualTo(1);
        run("dr status -c dev").expect(0);

        InstantSource later = () -> Instant.now().plus(Duration.ofHours(3));
        RecoveryKit kit = RecoveryKit.read(Path.of(drill[3]));
        KitCheck.Result stale =
                TestServices.system(Map.of("QUORATE_HOME", empty.toString()), later)
                        .kitCheck()
                        .check(kit, kit.store(), ProgressListener.NONE);
        assertThat(stale.complete()).isFalse();
        assertThat(stale.warnings())
                .singleElement()
                .asString()
                .contains("two scheduled backups are missing");
        String restore =
                "restore run --latest --to-file %s --recovery-kit %s"
                        .formatted(root.resolve("old.db"), drill[3]);
        assertThat(new InProcessCli(empty, later, Map.of()).run(restore.split(" ")).expect(0).err())
                .contains("two scheduled backups are missing");
    }

    @Test
    void restoredClusterKnowsWhetherTheKitRecoversIt() throws Exception {
        create();
        String restore = "restore run --latest --local 1 --yes --recovery-kit " + issueKit();

        assertThat(run(restore + " --as copy").expect(0).err())
                .contains(
                        "it recovers only the cluster that this one was restored from",
                        "quorate cluster apply -c copy --recovery-kit copy.kit");

        run("cluster destroy -c dev --confirm dev").expect(0);
        assertThat(run(restore + " --as dev").expect(0).err()).doesNotContain("outdated");
        assertThat(run("certs rotate-signing-key -c dev --yes").expect(0).err())
                .contains("the recovery kit of cluster \"dev\" is outdated");
    }

    @Test
    void savedBackupIdentityEndsTheWarningOfAScheduledDrill() throws Exception {
        CreatedCluster cluster = create();
        Path kit = issueKit();
        Path spec = cluster.directory().resolve("cluster.yaml");
        Files.writeString(spec, Files.readString(spec) + "  drills: {cron: \"0 2 29 2 *\"}\n");
        RunningCommand daemon = quorate.start("daemon", "run", "--listen", "off");
        Awaitility.await().atMost(DEADLINE).until(() -> status().contains(CANNOT_RUN));
        run("backup schedule run drill -c dev").expect(3);
        assertThat(run("daemon install --dry-run").err()).contains("cannot run");
        assertThat(run("daemon install --dry-run --recovery-kit " + kit).expect(0).err())
                .contains("identities/dev.txt (mode 0600)")
                .doesNotContain("cannot run");

        run("daemon install --dry-run --identity " + kit).expectRefusal(2, "is a recovery kit");
        assertThat(run("daemon run --listen off --identity " + kit).expect(2).err())
                .contains("is a recovery kit");

        ProcessHandle.of(daemon.pid()).orElseThrow().destroy();
        daemon.await().expect(0);
        // `daemon install` does this, and then restarts the unit.
        TestServices.system(quorate.environment(), InstantSource.system())
                .daemonIdentities()
                .save(RecoveryKit.read(kit));
        quorate.start("daemon", "run", "--listen", "off");

        Awaitility.await()
                .atMost(DEADLINE)
                .untilAsserted(() ->
                        assertThat(status()).doesNotContain("drill", "daemon is not running"));
        assertThat(run("backup schedule run drill -c dev").expect(0).out()).contains("passed");
    }

    private String status() {
        return run("cluster status -c dev -o json").json().path("conditions").toString();
    }
}
