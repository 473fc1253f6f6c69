package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// What a daemon makes of what persons have done.
class BesidePersonsTest {
    /// Else the daemon would take out the one that is lost, and leave the cluster with two of
    /// three.
    @Test
    void aLostMemberIsReplacedAlsoWhereAnotherHandOnceRemovedOne() {
        var story =
                List.of(
                        new Fault(
                                Duration.ofMinutes(1),
                                Kind.OUTSIDER_REMOVES,
                                -1,
                                -1,
                                Duration.ZERO,
                                0),
                        new Fault(Duration.ofMinutes(10), Kind.WIPE, 1, -1, Duration.ZERO, 0));
        var scenario = Scenario.told(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, Flaws.NONE, false)) {
            run.world()
                    .timeline()
                    .after(
                            Duration.ofMinutes(5),
                            () -> run.command(new Intent.Reconcile(), same -> same));

            assertThat(run.run().unaided()).isTrue();

            assertThat(run.world().cabinet().chronicle())
                    .extracting(ClusterEvent::code)
                    .contains("REMOVED_OUTSIDE");
        }
    }

    /// The first free host is the one that the person wants to leave.
    @Test
    void aReplacementWhoseCommandWasKilledGoesToTheHostThatWasAskedFor() {
        var frozen = new Fault(Duration.ofMinutes(1), Kind.FREEZE, 1, -1, Duration.ofMinutes(9), 0);
        var scenario =
                Scenario.told(
                        true, 1, Duration.ofMinutes(1), Duration.ofMinutes(10), List.of(frozen));
        try (var run = new Simulation(scenario, Flaws.inEtcd(BesidePersonsTest::killing), false)) {
            var world = run.world();
            world.timeline()
                    .after(
                            Duration.ofMinutes(3),
                            () -> {
                                var victim = world.machine("h2").data().orElseThrow().memberId();
                                run.command(
                                        new Intent.Replace(new MemberId(victim), Optional.of("h4")),
                                        same -> same);
                            });

            assertThat(run.run().unaided()).isTrue();

            assertThat(world.machine("h4").process()).isPresent();
            assertThat(world.machine("h2").process()).isEmpty();
        }
    }

    /// Its record still names the one before: silent, it would seem to be what that one has left.
    @Test
    void whomAPersonPutInTheMembersPlaceKeepsItAlsoWhenItIsSilent() {
        var story =
                List.of(
                        new Fault(
                                Duration.ofMinutes(1),
                                Kind.PAUSED,
                                -1,
                                -1,
                                Duration.ofMinutes(2),
                                0),
                        new Fault(
                                Duration.ofMinutes(2),
                                Kind.OUTSIDER_EXCHANGES,
                                1,
                                -1,
                                Duration.ZERO,
                                0),
                        new Fault(
                                Duration.ofSeconds(150),
                                Kind.FREEZE,
                                1,
                                -1,
                                Duration.ofMinutes(10),
                                0),
                        new Fault(Duration.ofMinutes(14), Kind.KILL, 1, -1, Duration.ZERO, 0));
        var scenario = Scenario.told(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, Flaws.NONE, false)) {
            assertThat(run.run().unaided()).isTrue();

            var there = run.world().machine("h2");
            assertThat(there.asides()).isEmpty();
            assertThat(there.process().map(Member::id))
                    .isEqualTo(
                            there.record().flatMap(IdentityRecord::memberId).map(MemberId::value));
        }
    }

    /// He takes a minute for it. Else the next loss would leave the cluster with two of three: one
    /// that is no longer there would seem to have been removed.
    @Test
    void whomAPersonPutInAMembersPlaceCountsLikeAnyOther() {
        var story =
                List.of(
                        new Fault(
                                Duration.ofMinutes(1),
                                Kind.OUTSIDER_EXCHANGES,
                                1,
                                -1,
                                Duration.ZERO,
                                1),
                        new Fault(Duration.ofMinutes(5), Kind.WIPE, 0, -1, Duration.ZERO, 0));
        var scenario = Scenario.told(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, Flaws.NONE, false)) {
            assertThat(run.run().unaided()).isTrue();

            assertThat(run.world().machine("h2").asides()).isEmpty();
        }
    }

    /// Commands die once they have removed a member.
    private static Etcd killing(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                var outcome = super.change(endpoint, change, deadline);
                if (change instanceof MembershipChange.Remove
                        && program.name().startsWith("command")) {
                    program.kill();
                }
                return outcome;
            }
        };
    }
}
