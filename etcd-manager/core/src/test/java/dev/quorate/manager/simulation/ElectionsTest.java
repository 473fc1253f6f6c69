package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.JournalEntry.Type;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

/// Tests behavior around leader elections. etcd requests carry no fencing token, so a change
/// decided in one Raft term must not be sent in a later one. A cluster without quorum gets a few
/// seconds to elect a leader.
@Tag("simulation")
class ElectionsTest {
    private static final Duration UNSTABLE_PERIOD = Duration.ofMinutes(10);

    private static Simulation withConstantElections() {
        var wiped = fault(1, Kind.WIPE, 1, Duration.ZERO);
        var scenario =
                Scenario.scripted(true, 0, Duration.ofMinutes(1), UNSTABLE_PERIOD, List.of(wiped));
        return new Simulation(scenario, BugHooks.inEtcd(ElectionsTest::electing), false);
    }

    @Test
    void replacesNoMemberWhileTermKeepsChanging() {
        try (var run = withConstantElections()) {
            assertThat(run.run().end()).isEqualTo("healthy");

            assertThat(run.world().stateDirectory().operations())
                    .flatMap(operation -> operation.entries())
                    .filteredOn(entry -> entry.type() == Type.FAILED)
                    .isNotEmpty()
                    .allSatisfy(entry ->
                            assertThat(entry.reason()).contains("a leader election took place"));
        }
    }

    @Test
    void doesNotSuggestRerunningAnAutomaticRepair() {
        try (var run = withConstantElections()) {
            assertThat(run.run().end()).isEqualTo("healthy");

            assertThat(run.world().stateDirectory().events())
                    .filteredOn(entry -> entry.code().equals("STEP_FAILED"))
                    .isNotEmpty()
                    .allSatisfy(entry ->
                            assertThat(entry.remedy().text())
                                    .isEqualTo(
                                            "quorate cluster status -c c"
                                                    + "  # the daemon retries automatically"));
        }
    }

    /// An hour with all members stopped does not count as an hour without quorum.
    @Test
    void waitsForElectionAfterLongShutdown() {
        var apart =
                List.of(
                        fault(59, Kind.ISOLATE, 0, Duration.ofSeconds(80)),
                        fault(59, Kind.ISOLATE, 1, Duration.ofSeconds(80)));
        var scenario =
                Scenario.scripted(true, 0, Duration.ofMinutes(10), Duration.ofMinutes(70), apart);
        try (var run = new Simulation(scenario, BugHooks.NONE, false)) {
            var all = List.of("h1", "h2", "h3");
            var timeline = run.world().timeline();
            timeline.after(
                    Duration.ofMinutes(1),
                    () -> run.command(new Intent.Stop(all, true), same -> same));
            timeline.after(
                    Duration.ofMinutes(60), () -> run.command(new Intent.Start(all), same -> same));

            assertWaitedForQuorum(run, "STOPPED");
        }
    }

    /// An unrelated long-standing problem does not shorten the wait for quorum.
    @Test
    void waitsForElectionDuringLongNospaceAlarm() {
        var story =
                List.of(
                        fault(1, Kind.ALARM_NOSPACE, 0, Duration.ofMinutes(50)),
                        fault(30, Kind.FREEZE, 1, Duration.ofSeconds(10)),
                        fault(30, Kind.FREEZE, 2, Duration.ofSeconds(10)));
        var hour = Scenario.scripted(true, 0, Duration.ofMinutes(10), Duration.ofHours(1), story);
        try (var run = new Simulation(hour, BugHooks.NONE, false)) {
            assertWaitedForQuorum(run, "NOSPACE");
        }
    }

    private static Fault fault(int minute, Kind kind, int machine, Duration lasting) {
        return new Fault(Duration.ofMinutes(minute), kind, machine, -1, lasting, 0);
    }

    /// Asserts that the daemon waited for quorum.
    ///
    /// @param beside the code of another event that must be reported
    private static void assertWaitedForQuorum(Simulation run, String beside) {
        assertThat(run.run().recoveredAutomatically()).isTrue();

        assertThat(run.world().stateDirectory().events())
                .extracting(ClusterEvent::text)
                .contains("waiting for quorum (3 members running)");
        assertThat(run.world().stateDirectory().events())
                .extracting(ClusterEvent::code)
                .contains(beside)
                .doesNotContain("QUORUM_UNCONFIRMED");
    }

    /// Reports a later term in every member list until the unstable period ends.
    private static Etcd electing(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                var list = super.members(endpoint, barrier, deadline);
                return calm()
                        ? list
                        : new MemberList(
                                list.clusterId(),
                                list.answeredBy(),
                                list.raftTerm() + world.now(),
                                list.confirmed(),
                                list.members());
            }

            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                if (!calm()) {
                    throw new Violation(
                            "same-raft-term", "%s requests %s".formatted(program.name(), change));
                }
                return super.change(endpoint, change, deadline);
            }

            private boolean calm() {
                return world.now() >= UNSTABLE_PERIOD.toNanos();
            }
        };
    }
}
