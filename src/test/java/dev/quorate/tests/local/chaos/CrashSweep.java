package dev.quorate.tests.local.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.local.chaos.CrashingClock.SimulatedCrash;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Crashes operations at a given journal line and then repeats them.
final class CrashSweep {
    static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int HEALS_PER_DAY = 24;
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /// Exit codes that a command may return when members respond slowly on a busy machine.
    private static final Set<Integer> TRANSIENT_EXIT_CODES =
            Set.of(
                    3, // a backup that could not be verified against every member
                    Failure.REFUSED.exitCode(),
                    Failure.CLUSTER_UNREACHABLE.exitCode(),
                    Failure.TIMED_OUT.exitCode());

    private final Quorate quorate;
    private final InProcessCli cli;
    private int clusters;
    private int heals;
    private String healed = "";

    /// The operations under test.
    enum Operation {
        CREATE,
        REPLACE,
        GROW,
        SHRINK,
        HEAL,
        RESTORE,
        BACKUP
    }

    CrashSweep(Quorate quorate) {
        this.quorate = quorate;
        this.cli = new InProcessCli(quorate.stateRoot());
    }

    /// Creates and backs up the cluster that the operations share.
    void prepare() throws Exception {
        succeed("cluster", "create", "standing", "--local", "3", "--etcd-version", VERSION);
        succeed("backup", "now", "-c", "standing");
    }

    /// Creates a new cluster whenever the previous one has reached the highest daily replacement
    /// limit that a spec allows.
    private void prepareHealing() throws Exception {
        if (heals++ % HEALS_PER_DAY != 0) {
            return;
        }
        if (!healed.isEmpty()) {
            cluster(healed).remove();
        }
        healed = "healed-" + ++clusters;
        succeed("cluster", "create", healed, "--local", "3", "--etcd-version", VERSION);
        var file = cluster(healed).directory().resolve("cluster.yaml");
        var spec = Files.readString(file);
        assertThat(spec).contains("dataLost: 10s", "maxPerDay: 2");
        Files.writeString(
                file,
                spec.replace("dataLost: 10s", "dataLost: 1s")
                        .replace("maxPerDay: 2", "maxPerDay: " + HEALS_PER_DAY));
    }

    private CreatedCluster cluster(String name) {
        return quorate.cluster(name, VERSION);
    }

    private void succeed(String... command) {
        succeed(cli, command);
    }

    /// Runs a command, retrying only the failures that a busy machine can cause.
    private static void succeed(InProcessCli cli, String... command) {
        retry(cli, command).expect(0);
    }

    private static CommandRun retry(InProcessCli cli, String... command) {
        var until = System.nanoTime() + DEADLINE.toNanos();
        var last = cli.run(command);
        while (TRANSIENT_EXIT_CODES.contains(last.exitCode()) && System.nanoTime() < until) {
            LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
            last = cli.run(command);
        }
        return last;
    }

    /// Crashes an operation at a point, repeats it and checks the result.
    ///
    /// @param point a journal line, or a clock read for backups, which have no journal
    /// @return false if the operation completed before that point
    boolean crashes(Operation operation, int point) throws Exception {
        var at = "%s crashed at %d".formatted(operation, point);
        var died = crashes(operation, at, point);
        // The quarantined data of hundreds of members would fill a small disk.
        cluster("standing").deleteQuarantinedData();
        cluster(healed).deleteQuarantinedData();
        return died;
    }

    private boolean crashes(Operation operation, String at, int point) throws Exception {
        return switch (operation) {
            case CREATE -> creates(at, point);
            case RESTORE -> restores(at, point);
            case REPLACE -> replaces(at, point);
            case GROW -> scales(at, point, 5);
            case SHRINK -> scales(at, point, 3);
            case HEAL -> heals(at, point);
            case BACKUP -> backsUp(at, point);
        };
    }

    private boolean creates(String at, int point) throws Exception {
        var name = "created-" + ++clusters;
        var died =
                crashAndRepeat(
                        name,
                        point,
                        "cluster",
                        "create",
                        name,
                        "--local",
                        "3",
                        "--etcd-version",
                        VERSION);
        expectHealthy(at, name, 3);
        cluster(name).remove();
        return died;
    }

    private boolean restores(String at, int point) throws Exception {
        var name = "restored-" + ++clusters;
        var died =
                crashAndRepeat(
                        name,
                        point,
                        "restore",
                        "run",
                        "-c",
                        "standing",
                        "--latest",
                        "--as",
                        name,
                        "--local",
                        "3",
                        "--yes");
        expectHealthy(at, name, 3);
        cluster(name).remove();
        return died;
    }

    private boolean replaces(String at, int point) throws Exception {
        succeed("cluster", "scale", "3", "-c", "standing", "--yes");
        var before = status("standing");
        var victim = before.path("members").path(point % 3);
        var died =
                crashAndRepeat(
                        "standing",
                        point,
                        "member",
                        "replace",
                        victim.path("name").asString(),
                        "-c",
                        "standing",
                        "--yes");
        expectReplaced(at, before, victim, expectHealthy(at, "standing", 3));
        return died;
    }

    private boolean scales(String at, int point, int voters) throws Exception {
        succeed("cluster", "scale", voters == 5 ? "3" : "5", "-c", "standing", "--yes");
        var died =
                crashAndRepeat(
                        "standing",
                        point,
                        "cluster",
                        "scale",
                        "" + voters,
                        "-c",
                        "standing",
                        "--yes");
        expectHealthy(at, "standing", voters);
        return died;
    }

    private boolean backsUp(String at, int point) {
        var readings = new int[1];
        var died = crashes(() -> ++readings[0] > point, "backup", "now", "-c", "standing");
        succeed("backup", "now", "-c", "standing");
        assertThat(cli.run("backup", "verify", "--all", "-c", "standing").exitCode())
                .as(at)
                .isZero();
        return died;
    }

    private boolean heals(String at, int point) throws Exception {
        prepareHealing();
        var before = status(healed);
        var victim = before.path("members").path(point % 3);
        cluster(healed).wipe(victim.path("host").asString());
        var lines = cluster(healed).journalLines() + point;
        var died = false;
        try {
            reconcile(
                    new CrashingClock(InstantSource.system(), () -> journal(healed) >= lines),
                    victim);
        } catch (SimulatedCrash _) {
            died = true;
        }
        reconcile(InstantSource.system(), victim);
        expectReplaced(at, before, victim, expectHealthy(at, healed, 3));
        return died;
    }

    /// Runs the daemon's reconciler until the victim is replaced and the cluster is healthy.
    private void reconcile(InstantSource clock, JsonNode victim) throws Exception {
        var stateRoot = ManagerState.open(quorate.stateRoot());
        var releases = new EtcdReleases(Machine.current(), Clock.systemUTC());
        var until = System.nanoTime() + DEADLINE.toNanos();
        try (var watcher =
                ClusterReconciler.create(
                        ClusterConnector.system(clock)
                                .open(stateRoot, stateRoot.cluster(healed).orElseThrow())
                                .context(),
                        alone(),
                        version -> releases.obtain(version, _ -> {}))) {
            while (!healed(victim)) {
                assertThat(System.nanoTime()).as("repaired before the timeout").isLessThan(until);
                LockSupport.parkNanos(Math.min(watcher.round().toNanos(), 200_000_000));
            }
        }
    }

    private static ClusterReconciler.Supervisor alone() {
        return new ClusterReconciler.Supervisor() {
            @Override
            public void check() {}

            @Override
            public boolean stopping() {
                return false;
            }

            @Override
            public int clusters() {
                return 1;
            }
        };
    }

    private boolean healed(JsonNode victim) {
        var status = status(healed);
        return isHealthy(status)
                && status.path("quorum").path("healthy").asInt(0) == 3
                && !CreatedCluster.each(status, "id").contains(victim.path("id").asString())
                && closed(healed);
    }

    /// The sweep runs the reconciler without a daemon, which status reports as a stopped daemon.
    private static boolean isHealthy(JsonNode status) {
        String health = status.path("health").asString();
        List<String> reasons = status.path("conditions").findValuesAsString("reason");
        return health.equals("healthy") || reasons.equals(List.of("DaemonStopped"));
    }

    /// Returns whether no operation is in progress.
    private boolean closed(String name) {
        try {
            return ManagerState.open(quorate.stateRoot())
                    .cluster(name)
                    .orElseThrow()
                    .journal()
                    .open()
                    .isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean crashAndRepeat(String name, int point, String... command) {
        var lines = journal(name) + point;
        var died = crashes(() -> journal(name) >= lines, command);
        if (died) {
            succeed(command);
        } else {
            assertThat(closed(name)).as("%s completed", List.of(command)).isTrue();
        }
        return died;
    }

    private boolean crashes(BooleanSupplier moment, String... command) {
        var mortal = new CrashingClock(InstantSource.system(), moment);
        // The command line reports an Error like any other failure.
        var last = retry(new InProcessCli(quorate.stateRoot(), mortal), command);
        if (mortal.hasCrashed()) {
            assertThat(last.expect(1).err()).contains("internal error: simulated crash");
        } else {
            last.expect(0);
        }
        return mortal.hasCrashed();
    }

    private long journal(String name) {
        try {
            return cluster(name).journalLines();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private JsonNode status(String name) {
        return cli.run("cluster", "status", name, "-o", "json").json();
    }

    private JsonNode expectHealthy(String at, String name, int voters) throws IOException {
        var status =
                Awaitility.await(at + ": " + name + " is healthy")
                        .atMost(DEADLINE)
                        .pollInSameThread()
                        .pollDelay(Duration.ZERO)
                        .until(() -> status(name), CrashSweep::isHealthy);
        assertThat(CreatedCluster.each(status, "role"))
                .as(at)
                .hasSize(voters)
                .doesNotContain("learner");
        Leftovers.expectNone(cluster(name), CreatedCluster.each(status, "host"));
        return status;
    }

    /// Asserts that only the victim was replaced.
    private static void expectReplaced(
            String at, JsonNode before, JsonNode victim, JsonNode after) {
        var others = new ArrayList<>(CreatedCluster.each(before, "id"));
        others.remove(victim.path("id").asString());
        assertThat(CreatedCluster.each(after, "id"))
                .as(at)
                .containsAll(others)
                .doesNotContainAnyElementsOf(List.of(victim.path("id").asString()));
    }
}
