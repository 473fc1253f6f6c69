package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.Volume;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The behavior that [DataReplacementPlanner] relies on, for every [InPlaceDriver].
public abstract class InPlaceDriverContract {
    public static final ManagedDriver.Options OPTIONS =
            new ManagedDriver.Options(
                    "restore", "test", Duration.ofMinutes(15), false, OperationListener.none());
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final String RESTORE = "restore run -c prod --latest --in-place --confirm prod";

    @RegisterExtension protected final Quorate quorate = Quorate.offlineForEachTest();

    /// Starts a cluster named `prod` in the state directory.
    protected abstract void start() throws Exception;

    /// Returns the version of an adopted cluster, or any release of the line of a managed one.
    protected String etcdVersion() {
        return AdoptedRelease.VERSION;
    }

    /// Opens the target as a new process would.
    protected abstract InPlaceDriver open(Cluster cluster) throws Exception;

    /// Returns the obstacles of a running cluster, other than those on Quorate's machine.
    protected abstract List<Obstacle> obstacles() throws Exception;

    /// Stops all members, and returns the obstacles that would harm running ones.
    protected abstract List<Obstacle> stopEtcd() throws Exception;

    /// Acts as an owner who can start the members during a replacement; see [DriverPhases.Owner].
    protected void disturb(
            InPlaceDriver target, Intent.Restore request, DriverPhases.PhaseRunner phases)
            throws Exception {}

    @Test
    void dryRunFailsWheneverTheRestoreWould(@TempDir Path empty) throws Exception {
        start();
        quorate.succeed("backup", "now", "-c", "prod");
        assertThat(quorate.succeed("dr", "drill", "-c", "prod").err())
                .contains("Restore in place: ready\n");

        var withoutEtcd = new HashMap<>(AdoptedRelease.OFFLINE);
        withoutEtcd.putAll(Map.of("QUORATE_CACHE", empty.toString(), "QUORATE_ETCD_BIN", ""));
        String line = EtcdVersion.parse(etcdVersion()).line();
        assertRefusedAlike(Obstacle.of("etcd " + line + ".", () -> () -> {}), withoutEtcd);
        if (Volume.isSupported()) {
            assertRefusedAlike(
                    Obstacle.of("not enough space", this::smallScratchDisk),
                    AdoptedRelease.OFFLINE);
        }
        for (Obstacle obstacle : obstacles()) {
            assertRefusedAlike(obstacle, AdoptedRelease.OFFLINE);
        }
        for (Obstacle obstacle : stopEtcd()) {
            assertRefusedAlike(obstacle, AdoptedRelease.OFFLINE);
        }

        // A new pod of Quorate has never seen the members, and they do not respond.
        try (Cluster cluster = services(Map.of()).clusters().open("prod")) {
            cluster.state().write(KnownMembers.NONE);
        }
        quorate.succeed((RESTORE + " --dry-run").split(" "));
        assertThat(quorate.run("cluster", "status", "-c", "prod").out())
                .contains("restore in place: ready");
        assertThat(quorate.succeed(RESTORE.split(" ")).out()).contains("Restored revision");
    }

    private AutoCloseable smallScratchDisk() throws Exception {
        try (Cluster cluster = services(Map.of()).clusters().open("prod")) {
            return Volume.empty(cluster.state().scratch(), 32 << 10);
        }
    }

    private Services services(Map<String, String> variables) {
        var all = new HashMap<>(environment());
        all.putAll(variables);
        return TestServices.system(all, InstantSource.system());
    }

    private void assertRefusedAlike(Obstacle obstacle, Map<String, String> variables)
            throws Exception {
        var cli = new InProcessCli(quorate.stateRoot(), InstantSource.system(), variables);
        Services services = services(variables);
        try (var _ = obstacle.removal().call();
                Cluster cluster = services.clusters().open("prod")) {
            ClusterRecord before = cluster.record();

            CommandRun dryRun = cli.run((RESTORE + " --dry-run").split(" "));
            assertThat(dryRun.exitCode()).as("%s%n%s", obstacle.cause(), dryRun).isNotZero();
            dryRun.expectRefusal(dryRun.exitCode(), obstacle.cause());
            cli.run(RESTORE.split(" ")).expectRefusal(dryRun.exitCode(), obstacle.cause());
            assertThat(cluster.record()).isEqualTo(before);
            assertThat(RestoreReadiness.read(cluster.state()).orElseThrow().details())
                    .as("the result that status shows")
                    .contains(obstacle.cause());

            RestoreReadiness found =
                    services.readiness().checkLatest(cluster, ProgressListener.NONE).orElseThrow();
            if (obstacle.readOnly()) {
                assertThat(found.details()).contains(obstacle.cause());
            } else {
                assertThat(found.details())
                        .contains("not checked: ")
                        .doesNotContain(obstacle.cause());
                assertThat(cli.run("dr", "drill", "-c", "prod").expect(3).err())
                        .contains(obstacle.cause());
            }
        }
    }

    @Test
    void reportsEveryPhaseAndRepeatsItWithoutHarm(@TempDir Path directory) throws Exception {
        start();
        var services = TestServices.system(environment(), InstantSource.system());
        try (var cluster = services.clusters().open("prod");
                var keys =
                        KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE)) {
            var file = directory.resolve("snapshot.db");
            keys.put("contract", "restored".getBytes(StandardCharsets.UTF_8));
            quorate.succeed("backup", "now", "-c", "prod");
            quorate.succeed(
                    "restore", "run", "-c", "prod", "--latest", "--to-file", file.toString());
            keys.put("contract", "discarded".getBytes(StandardCharsets.UTF_8));
            keys.put("after-backup", "discarded".getBytes(StandardCharsets.UTF_8));
            var target = open(cluster);
            if (cluster instanceof AdoptedCluster) {
                assertThat(target.version()).hasToString(etcdVersion());
            }
            EtcdBinaries etcd =
                    EtcdReleases.on(services.machine()).findMinor(target.version()).orElseThrow();
            new DriverPhases(services, cluster, this::open, this::disturb)
                    .verify(target, etcd, file, directory);

            // The hosts alone show that the restore has finished.
            quorate.run("cluster", "status", "prod");
            assertThat(cluster.record().state()).isEqualTo(ClusterRecord.State.ACTIVE);
            // These phases have left out the backup of the restored data.
            quorate.succeed("backup", "now", "-c", "prod");
            assertThat(quorate.run("cluster", "status", "prod").out()).contains("HEALTHY");
        }
        assertEveryMemberServesTheBackup(services);
    }

    private static void assertEveryMemberServesTheBackup(Services services) throws Exception {
        try (var cluster = services.clusters().open("prod")) {
            assertThat(cluster.endpoints()).isNotEmpty();
            for (var endpoint : cluster.endpoints()) {
                try (var keys =
                        KeyValueClient.of(List.of(endpoint), cluster.credentials(), DEADLINE)) {
                    assertThat(TestKeys.get(keys, "contract").orElseThrow())
                            .asString(StandardCharsets.UTF_8)
                            .isEqualTo("restored");
                    assertThat(TestKeys.get(keys, "after-backup")).isEmpty();
                }
            }
        }
    }

    private Map<String, String> environment() {
        var variables = new HashMap<>(System.getenv());
        variables.putAll(quorate.environment());
        return variables;
    }
}
