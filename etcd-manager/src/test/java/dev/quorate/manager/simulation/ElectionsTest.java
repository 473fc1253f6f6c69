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

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

/// etcd's calls carry no fencing token: what was decided in one raft term is asked for in none that
/// follows. Members that have no quorum yet are given the seconds that an election takes.
class ElectionsTest {
    private static final Duration RESTLESS = Duration.ofMinutes(10);

    private static Simulation restless() {
        var wiped = fault(1, Kind.WIPE, 1, Duration.ZERO);
        var scenario = Scenario.told(true, 0, Duration.ofMinutes(1), RESTLESS, List.of(wiped));
        return new Simulation(scenario, Flaws.inEtcd(ElectionsTest::electing), false);
    }

    @Test
    void noMemberIsReplacedBetweenOneElectionAndTheNext() {
        try (var run = restless()) {
            assertThat(run.run().end()).isEqualTo("whole");

            assertThat(run.world().cabinet().operations())
                    .flatMap(operation -> operation.entries())
                    .filteredOn(entry -> entry.type() == Type.FAILED)
                    .isNotEmpty()
                    .allSatisfy(entry ->
                            assertThat(entry.reason()).contains("a leader election took place"));
        }
    }

    @Test
    void nobodyIsToldToTypeAgainWhatNobodyHasTyped() {
        try (var run = restless()) {
            assertThat(run.run().end()).isEqualTo("whole");

            assertThat(run.world().cabinet().chronicle())
                    .filteredOn(entry -> entry.code().equals("STEP_FAILED"))
                    .isNotEmpty()
                    .allSatisfy(entry ->
                            assertThat(entry.remedy())
                                    .isEqualTo(
                                            "quorate cluster status -c c"
                                                    + "  # the daemon retries automatically"));
        }
    }

    /// The hour in which nobody ran is no hour without a quorum.
    @Test
    void anElectionIsWaitedForAlsoWhereAllMembersWereStoppedForLong() {
        var apart =
                List.of(
                        fault(59, Kind.ISOLATE, 0, Duration.ofSeconds(80)),
                        fault(59, Kind.ISOLATE, 1, Duration.ofSeconds(80)));
        var scenario =
                Scenario.told(true, 0, Duration.ofMinutes(10), Duration.ofMinutes(70), apart);
        try (var run = new Simulation(scenario, Flaws.NONE, false)) {
            var all = List.of("h1", "h2", "h3");
            var timeline = run.world().timeline();
            timeline.after(
                    Duration.ofMinutes(1),
                    () -> run.command(new Intent.Stop(all, true), same -> same));
            timeline.after(
                    Duration.ofMinutes(60), () -> run.command(new Intent.Start(all), same -> same));

            expectPatience(run, "STOPPED");
        }
    }

    /// How long something else has been amiss says nothing of a quorum that is gone for seconds.
    @Test
    void anElectionIsWaitedForAlsoWhereADatabaseHasBeenFullForLong() {
        var story =
                List.of(
                        fault(1, Kind.ALARM_NOSPACE, 0, Duration.ofMinutes(50)),
                        fault(30, Kind.FREEZE, 1, Duration.ofSeconds(10)),
                        fault(30, Kind.FREEZE, 2, Duration.ofSeconds(10)));
        var hour = Scenario.told(true, 0, Duration.ofMinutes(10), Duration.ofHours(1), story);
        try (var run = new Simulation(hour, Flaws.NONE, false)) {
            expectPatience(run, "NOSPACE");
        }
    }

    private static Fault fault(int minute, Kind kind, int machine, Duration lasting) {
        return new Fault(Duration.ofMinutes(minute), kind, machine, -1, lasting, 0);
    }

    /// @param beside the code of what else is told
    private static void expectPatience(Simulation run, String beside) {
        assertThat(run.run().unaided()).isTrue();

        assertThat(run.world().cabinet().chronicle())
                .extracting(ClusterEvent::text)
                .contains("waiting for quorum (3 members running)");
        assertThat(run.world().cabinet().chronicle())
                .extracting(ClusterEvent::code)
                .contains(beside)
                .doesNotContain("QUORUM_UNCONFIRMED");
    }

    /// Each list is of a later term than the one before, until all is calm.
    private static Etcd electing(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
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
                            "terms", "%s asks for %s".formatted(program.name(), change));
                }
                return super.change(endpoint, change, deadline);
            }

            private boolean calm() {
                return world.now() >= RESTLESS.toNanos();
            }
        };
    }
}
