package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Changes a value on the leader's disk. The invariant `no-wrong-copy` fails if it spreads.
@Tag("simulation")
class WrongLeaderTest {
    private static final int SEEDS =
            Integer.getInteger(
                    "simulation.wrongleader.seeds", TestTier.current().isThorough() ? 500 : 40);

    private static Scenario quiet(int spares) {
        return Scenario.scripted(
                true, spares, Duration.ofMinutes(1), Duration.ofMinutes(30), List.of());
    }

    /// Changes the value as soon as there is a leader.
    private static void damageLeader(World world, boolean alarm) {
        Optional<Member> leader = world.raft().members().stream().filter(Member::leads).findFirst();
        if (leader.isEmpty()) {
            world.timeline().after(Duration.ofSeconds(1), () -> damageLeader(world, alarm));
            return;
        }
        leader.get().data().changeValue();
        if (alarm) {
            world.alarms().add(new World.ActiveAlarm(MemberId.NONE, "CORRUPT", world.now()));
        }
    }

    private static void damageLeaderAndWipeFollower(World world, boolean alarm) {
        damageLeader(world, alarm);
        world.timeline()
                .after(
                        Duration.ofMinutes(2),
                        () ->
                                world.raft().members().stream()
                                        .filter(member -> !member.leads())
                                        .findFirst()
                                        .orElseThrow()
                                        .machine()
                                        .wipe(false));
    }

    private static List<DataDir> wrongData(World world) {
        return world.raft().members().stream()
                .map(Member::data)
                .filter(data -> data.values() != DataDir.Values.RIGHT)
                .toList();
    }

    @ParameterizedTest(name = "alarm: {0}")
    @ValueSource(booleans = {true, false})
    void daemonChangesNothingWhileTwoVotersDisagree(boolean alarm) {
        var hashes = new AtomicInteger();
        BugHooks counting =
                BugHooks.inEtcd((_, _, etcd) ->
                        hashing(
                                etcd,
                                hash -> {
                                    hashes.incrementAndGet();
                                    return hash;
                                }));
        try (var run = new Simulation(quiet(0), counting, false)) {
            damageLeaderAndWipeFollower(run.world(), alarm);

            Outcome outcome = run.run();

            assertThat(outcome.end()).isEqualTo("wrong data");
            assertThat(outcome.changes()).isZero();
            assertThat(run.world().stateDirectory().events())
                    .extracting(ClusterEvent::code)
                    .contains("LEADER_IN_DOUBT");
            // Two voters, once in each ten of the 35 minutes.
            assertThat(hashes.get()).isBetween(2, 8);
        }
    }

    @Test
    void daemonChangesNothingDuringAnAlarmIfHashingFails() {
        BugHooks failing =
                BugHooks.inEtcd((_, _, etcd) ->
                        hashing(
                                etcd,
                                _ -> {
                                    throw new EtcdException(EtcdException.Kind.DENIED, "denied");
                                }));
        try (var run = new Simulation(quiet(0), failing, false)) {
            damageLeaderAndWipeFollower(run.world(), true);

            assertThat(run.run().changes()).isZero();
            assertThat(run.world().stateDirectory().operations()).hasSizeBetween(1, 5);
        }
    }

    @ParameterizedTest(name = "spares: {0}")
    @ValueSource(ints = {0, 1})
    void replacesTheWrongLeaderFromTheMajority(int spares) {
        try (var run = new Simulation(quiet(spares), BugHooks.NONE, false)) {
            World world = run.world();
            damageLeader(world, true);
            world.timeline()
                    .after(
                            Duration.ofMinutes(2),
                            () -> {
                                var wrong = new MemberId(wrongData(world).getFirst().memberId());
                                run.command(
                                        new Intent.Replace(wrong, Optional.empty()), same -> same);
                            });

            assertThat(run.run().end()).isEqualTo("healthy");
            assertThat(wrongData(world)).isEmpty();
        }
    }

    @Test
    void invariantFindsAManagerThatSeesNoDifference() {
        BugHooks blind =
                BugHooks.inEtcd((_, _, etcd) ->
                        hashing(
                                etcd,
                                hash -> new MemberHash(hash.member(), hash.revision(), -1, 0)));
        try (var run = new Simulation(quiet(0), blind, false)) {
            damageLeaderAndWipeFollower(run.world(), true);

            assertThatThrownBy(run::run)
                    .isInstanceOfSatisfying(
                            Violation.class,
                            found -> assertThat(found.invariant()).isEqualTo("no-wrong-copy"));
        }
    }

    @Test
    @Tag("sampled")
    void noFaultsSpreadTheWrongValue() {
        long first = TestTier.seed(1);
        var next = new AtomicLong(first);
        var changes = new AtomicInteger();
        SeedRunner.runOnAllCores(() -> {
            for (long seed = next.getAndIncrement();
                    seed < first + SEEDS;
                    seed = next.getAndIncrement()) {
                changes.addAndGet(stormWithWrongLeader(seed));
            }
        });

        // A manager that refused every repair would spread nothing either.
        assertThat(changes.get()).isGreaterThan(SEEDS / 2);
    }

    /// Returns the number of membership changes.
    private static int stormWithWrongLeader(long seed) {
        Scenario storm = ScenarioGenerator.storm(seed);
        if (!storm.bootstrapped()) {
            return 0;
        }
        // A member that an operator adds with etcdctl copies the leader without any check.
        List<Fault> faults =
                storm.schedule().stream()
                        .filter(fault -> !fault.kind().name().startsWith("EXTERNAL_"))
                        .toList();
        try (var run = new Simulation(storm.with(faults), BugHooks.NONE, false)) {
            World world = run.world();
            damageLeader(world, true);
            world.timeline().after(storm.faultPhase(), () -> disarmOnceRepaired(world));
            return run.run().changes();
        } catch (Violation violation) {
            throw new AssertionError("seed " + seed, violation);
        }
    }

    /// The simulated operator reads only the first refusal, which an alarm would always be.
    private static void disarmOnceRepaired(World world) {
        if (wrongData(world).isEmpty()) {
            world.alarms().clear();
        } else {
            world.timeline().after(Duration.ofMinutes(1), () -> disarmOnceRepaired(world));
        }
    }

    private interface HashHook {
        MemberHash apply(MemberHash hash) throws EtcdException;
    }

    private static Etcd hashing(Etcd delegate, HashHook hook) {
        return new ForwardingEtcd(delegate) {
            @Override
            public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
                    throws EtcdException, InterruptedException {
                return hook.apply(super.hash(endpoint, revision, deadline));
            }
        };
    }
}
