package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests how the daemon handles changes that operators make by hand.
@Tag("simulation")
class ManualChangesTest {
    /// Otherwise the daemon would remove the lost member and leave the cluster with 2 of 3.
    @Test
    void replacesLostMemberAfterEarlierExternalRemoval() {
        var story =
                List.of(
                        new Fault(
                                Duration.ofMinutes(1),
                                Kind.EXTERNAL_REMOVE,
                                -1,
                                -1,
                                Duration.ZERO,
                                0),
                        new Fault(Duration.ofMinutes(10), Kind.WIPE, 1, -1, Duration.ZERO, 0));
        var scenario =
                Scenario.scripted(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, BugHooks.NONE, false)) {
            run.world()
                    .timeline()
                    .after(
                            Duration.ofMinutes(5),
                            () -> run.command(new Intent.Reconcile(), same -> same));

            assertThat(run.run().recoveredAutomatically()).isTrue();

            assertThat(run.world().stateDirectory().events())
                    .extracting(ClusterEvent::code)
                    .contains("REMOVED_OUTSIDE");
        }
    }

    /// The first free host is the one that the operator wants to vacate.
    @Test
    void resumesKilledReplacementOnRequestedHost() {
        var frozen = new Fault(Duration.ofMinutes(1), Kind.FREEZE, 1, -1, Duration.ofMinutes(9), 0);
        var scenario =
                Scenario.scripted(
                        true, 1, Duration.ofMinutes(1), Duration.ofMinutes(10), List.of(frozen));
        try (var run =
                new Simulation(scenario, BugHooks.inEtcd(ManualChangesTest::killing), false)) {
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

            assertThat(run.run().recoveredAutomatically()).isTrue();

            assertThat(world.machine("h4").process()).isPresent();
            assertThat(world.machine("h2").process()).isEmpty();
        }
    }

    /// The member record still names the previous member, so the unresponsive new member could be
    /// mistaken for its leftovers.
    @Test
    void keepsManuallyReplacedMemberWhileItIsUnresponsive() {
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
                                Kind.EXTERNAL_REPLACE,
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
        var scenario =
                Scenario.scripted(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, BugHooks.NONE, false)) {
            assertThat(run.run().recoveredAutomatically()).isTrue();

            var there = run.world().machine("h2");
            assertThat(there.quarantined()).isEmpty();
            assertThat(there.process().map(Member::id))
                    .isEqualTo(there.record().flatMap(MemberRecord::memberId).map(MemberId::value));
        }
    }

    /// The manual replacement takes a minute. If it counted as a removal, the next loss would leave
    /// the cluster with 2 of 3.
    @Test
    void countsManuallyReplacedMemberTowardClusterSize() {
        var story =
                List.of(
                        new Fault(
                                Duration.ofMinutes(1),
                                Kind.EXTERNAL_REPLACE,
                                1,
                                -1,
                                Duration.ZERO,
                                1),
                        new Fault(Duration.ofMinutes(5), Kind.WIPE, 0, -1, Duration.ZERO, 0));
        var scenario =
                Scenario.scripted(true, 0, Duration.ofMinutes(1), Duration.ofMinutes(15), story);
        try (var run = new Simulation(scenario, BugHooks.NONE, false)) {
            assertThat(run.run().recoveredAutomatically()).isTrue();

            assertThat(run.world().machine("h2").quarantined()).isEmpty();
        }
    }

    /// Kills a command as soon as it has removed a member.
    private static Etcd killing(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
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
