package dev.quorate.app.automation;

import static dev.quorate.app.automation.ClusterAssignment.Assignment.DESTROYED;
import static dev.quorate.app.automation.ClusterAssignment.Assignment.MONITOR;
import static dev.quorate.app.automation.ClusterAssignment.Assignment.NO_DAEMON;
import static dev.quorate.app.automation.ClusterAssignment.Assignment.OTHER_DAEMON;
import static dev.quorate.app.automation.ClusterAssignment.Assignment.RELEASE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Stopwatch;
import dev.quorate.app.automation.ClusterAssignment.Assignment;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.manager.state.file.FileStateStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests failover between two daemons with real locks, on a clock that the test advances.
class ClusterAssignmentTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir Path stateRoot;

    private long nanos;
    private Optional<String> outage = Optional.empty();
    private Daemon first;
    private Daemon second;

    /// A daemon whose probes report what the test sets.
    private final class Daemon implements ClusterAssignment.Probes {
        final ManagerState directory;
        final DaemonLock registration;
        final ClusterAssignment locks;
        final List<String> probed = new ArrayList<>();
        boolean fit = true;
        Optional<String> problem = Optional.empty();

        Daemon(String machine) throws IOException {
            directory = new ManagerState(stateRoot.resolve(machine), sharedStore());
            registration = DaemonLock.acquire(directory);
            locks = new ClusterAssignment(directory, this, () -> nanos);
        }

        @Override
        public Optional<Boolean> fit(StoredClusterState state, Duration maxAge) {
            probed.add(state.name());
            return Optional.of(fit);
        }

        @Override
        public Optional<RemoteProbes.Result> recent(String cluster, Duration maxAge) {
            return Optional.of(
                    new RemoteProbes.Result(
                            Optional.empty(), problem.map(Problem::new), Stopwatch.start()));
        }

        /// Runs one pass of the supervisor, and returns the assignments in the order of the names.
        List<Assignment> pass() throws IOException {
            locks.count(directory.clusters());
            var assignments = new ArrayList<Assignment>();
            for (var name : directory.clusters()) {
                assignments.add(locks.assign(directory.clusterDirectory(name), true));
            }
            return assignments;
        }

        /// Returns whether this daemon considers asking for a cluster, which begins with a probe.
        boolean considersClaim() throws IOException {
            probed.clear();
            locks.count(directory.clusters());
            return !probed.isEmpty();
        }

        void exit() throws IOException {
            locks.names().forEach(locks::release);
            registration.close();
        }
    }

    private StateStore sharedStore() throws IOException {
        var files = FileStateStore.open(stateRoot.resolve("state"));
        return (StateStore)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {StateStore.class},
                        (_, method, arguments) ->
                                switch (method.getName()) {
                                    case "shared" -> true;
                                    case "problem" -> outage;
                                    default -> method.invoke(files, arguments);
                                });
    }

    @BeforeEach
    void twoDaemons() throws IOException {
        first = new Daemon("first");
        second = new Daemon("second");
    }

    @AfterEach
    void exit() throws IOException {
        first.exit();
        second.exit();
    }

    @Test
    void takesItsShareAtOnceAndTheRestAfterADelay() throws IOException {
        register("a", "b");
        assertThat(first.pass()).containsExactly(NO_DAEMON, NO_DAEMON);
        assertThat(first.pass()).containsExactly(MONITOR, NO_DAEMON);

        advance(2);
        assertThat(first.pass()).containsExactly(MONITOR, NO_DAEMON);
        advance(1);
        assertThat(first.pass()).containsExactly(MONITOR, MONITOR);
    }

    @Test
    void takesOverAtOnceFromADaemonThatExited() throws IOException {
        monitor(first, "a");
        assertThat(second.pass()).containsExactly(OTHER_DAEMON);

        first.exit();

        second.pass();
        assertThat(second.pass()).containsExactly(MONITOR);
        assertThatThrownBy(() -> first.locks.check("a")).isInstanceOf(OperatorException.class);
    }

    @Test
    void waitsLongerIfItCannotDoTheWork() throws IOException {
        register("a");
        first.fit = false;
        first.pass();

        advance(5);
        assertThat(first.pass()).containsExactly(NO_DAEMON);
        advance(1);
        assertThat(first.pass()).containsExactly(MONITOR);
    }

    @Test
    void neverTakesAnExternalClusterThatItCannotReach() throws IOException {
        var state = write("a", State.ACTIVE, true);
        first.problem = Optional.of("connection refused");
        first.pass();

        advance(3600);
        assertThat(first.pass()).containsExactly(NO_DAEMON);
        assertThat(first.locks.obstacle(state).map(Problem::text))
                .contains(new Problem("connection refused").text());
        first.problem = Optional.empty();
        assertThat(first.pass()).containsExactly(MONITOR);
    }

    @Test
    void keepsItsClustersButTakesNoneWhileTheStateIsUnavailable() throws IOException {
        monitor(first, "a");
        register("b");
        outage = Optional.of("no leader");
        first.pass();

        advance(60);
        assertThat(first.pass()).containsExactly(MONITOR, NO_DAEMON);
    }

    @Test
    void releasesADestroyedCluster() throws IOException {
        monitor(first, "a");
        write("a", State.DESTROYED, false);

        assertThat(first.pass()).containsExactly(RELEASE);
        first.locks.release("a");
        assertThat(first.pass()).containsExactly(DESTROYED);
    }

    @Test
    void asksForAClusterIfTheOtherDaemonHasTwoMore() throws Exception {
        monitor(first, "a");
        assertThat(second.considersClaim()).isFalse();
        monitor(first, "b");

        assertThat(second.considersClaim()).isTrue();
        handOver();

        assertThat(first.pass()).containsExactly(OTHER_DAEMON, MONITOR);
    }

    @Test
    void asksForAFailingClusterAfterADelayAndDoesNotPassItBack() throws Exception {
        monitor(first, "a");
        var type = Condition.Reason.STORE_UNREACHABLE;
        var failure =
                new Condition(
                        type.type(),
                        type,
                        type.severity(),
                        "",
                        "down",
                        Optional.empty(),
                        Optional.empty());
        ActiveConditions.write(first.directory.clusterDirectory("a"), List.of(failure));
        assertThat(second.considersClaim()).isFalse();
        advance(14);
        assertThat(second.considersClaim()).isFalse();
        advance(1);

        assertThat(second.considersClaim()).isTrue();
        handOver();

        first.pass();
        advance(599);
        assertThat(first.considersClaim()).isFalse();
        advance(1);
        first.fit = false;
        assertThat(first.considersClaim()).isTrue();
    }

    @Test
    void yieldsOnlyAfterARunningBackup() throws Exception {
        monitor(first, "a");
        monitor(first, "b");
        var locks = first.directory.clusterDirectory("a").locks();
        assertThat(second.considersClaim()).isTrue();

        try (var _ = locks.take(Role.BACKUP, "backup now", "ann")) {
            await(() -> locks.waiter(Role.LEADER).isPresent());
            assertThat(first.pass()).containsExactly(MONITOR, MONITOR);
        }
        handOver();
    }

    /// Completes the second daemon's request for cluster `a`, which runs in the background.
    private void handOver() throws Exception {
        await(() -> first.pass().getFirst() == RELEASE);
        first.locks.release("a");
        var locks = second.directory.clusterDirectory("a").locks();
        await(() -> locks.waiter(Role.LEADER).isEmpty());
        await(() -> second.locks.assign(second.directory.clusterDirectory("a"), true) == MONITOR);
    }

    private static void await(Deadline.Condition condition) throws Exception {
        assertThat(Deadline.after(TIMEOUT).await(condition)).isTrue();
    }

    private void monitor(Daemon daemon, String name) throws IOException {
        register(name);
        daemon.pass();
        advance(3);
        assertThat(daemon.pass()).containsOnly(MONITOR);
    }

    private void register(String... names) throws IOException {
        for (var name : names) {
            write(name, State.ACTIVE, false);
        }
    }

    private StoredClusterState write(String name, State state, boolean external)
            throws IOException {
        var cluster = first.directory.newCluster(name);
        cluster.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        name,
                        name,
                        new Incarnation("1"),
                        Instant.EPOCH,
                        state,
                        "",
                        external));
        return cluster;
    }

    private void advance(int seconds) {
        nanos += Duration.ofSeconds(seconds).toNanos();
    }
}
