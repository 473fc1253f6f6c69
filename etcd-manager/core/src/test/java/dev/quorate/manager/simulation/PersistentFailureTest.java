package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.JournalEntry.Type;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Tests long-lasting failures that the daemon cannot fix.
@Tag("simulation")
class PersistentFailureTest {
    private static final Duration DAY = Duration.ofDays(1);

    /// Exponential backoff for the first hour, then one attempt per hour.
    private static final int TRIES_A_DAY = 45;

    @Test
    void reportsPermissionDeniedOnceAndBacksOff() {
        var wiped = new Fault(Duration.ofMinutes(1), Kind.WIPE, 1, -1, Duration.ZERO, 0);
        var day = Scenario.scripted(true, 0, Duration.ofMinutes(10), DAY, List.of(wiped));
        try (var run =
                new Simulation(day, BugHooks.inEtcd(PersistentFailureTest::denying), false)) {
            var outcome = run.run();

            var cabinet = run.world().stateDirectory();
            assertThat(outcome.end()).isEqualTo("healthy");
            assertThat(cabinet.operations())
                    .flatMap(operation -> operation.entries())
                    .filteredOn(entry -> entry.type() == Type.FAILED)
                    .hasSizeBetween(10, TRIES_A_DAY);
            assertThat(cabinet.events())
                    .filteredOn(entry -> entry.kind().equals("refuse"))
                    .filteredOn(entry -> entry.endedAt().isEmpty())
                    .singleElement()
                    .satisfies(entry -> {
                        assertThat(entry.code()).isEqualTo("ETCD_DENIED");
                        assertThat(entry.remedy().text())
                                .contains("quorate certs renew -c c --all");
                    });
        }
    }

    /// Under this load, no membership change is confirmed within an election timeout.
    @Test
    void replacesLostMemberSoonAfterOverloadEnds() {
        var load = Duration.ofHours(2);
        var story = new ArrayList<Fault>();
        for (var machine = 0; machine < 3; machine++) {
            // Start with a latency below the reconciler's initial timeout of one second.
            story.add(slow(machine, Duration.ofMinutes(1), load, 900));
            story.add(slow(machine, Duration.ofMinutes(10), load, 600));
        }
        story.add(new Fault(Duration.ofMinutes(20), Kind.WIPE, 1, -1, Duration.ZERO, 0));
        var loaded = Scenario.scripted(true, 0, Duration.ofMinutes(10), load, story);
        try (var run = new Simulation(loaded, BugHooks.NONE, false)) {
            var outcome = run.run();

            assertThat(outcome.end()).isEqualTo("healthy");
            assertThat(Duration.ofNanos(run.world().now()))
                    .isBetween(load, load.plus(Duration.ofMinutes(10)));
        }
    }

    private static Fault slow(int machine, Duration at, Duration lasting, int millis) {
        return new Fault(at, Kind.SLOW_CLIENT_PORT, machine, -1, lasting, millis);
    }

    /// An empty mount point looks like lost data.
    @Test
    void waitsForUnmountedVolume() {
        var away = new Fault(Duration.ofMinutes(1), Kind.UNMOUNT, 1, -1, Duration.ofHours(23), 0);
        var day = Scenario.scripted(true, 1, Duration.ofMinutes(10), DAY, List.of(away));
        try (var run = new Simulation(day, BugHooks.NONE, false)) {
            var outcome = run.run();

            assertThat(outcome.recoveredAutomatically()).isTrue();
            assertThat(outcome.changes()).isZero();
            assertThat(outcome.quarantines()).isZero();
            assertThat(run.world().stateDirectory().events())
                    .filteredOn(entry -> entry.code().equals("VOLUME_MISSING"))
                    .isNotEmpty()
                    .allSatisfy(entry ->
                            assertThat(entry.remedy().text()).contains("mount the volume"));
        }
    }

    /// An older etcd would not start on their data.
    @Test
    void restartsCrashedMembersWithPreviousVersionDespiteSpecChange() {
        var ends =
                IntStream.range(0, 3)
                        .mapToObj(machine ->
                                new Fault(
                                        Duration.ofMinutes(10),
                                        Kind.KILL,
                                        machine,
                                        -1,
                                        Duration.ZERO,
                                        0))
                        .toList();
        var hour = Scenario.scripted(false, 0, Duration.ofMinutes(10), Duration.ofHours(1), ends);
        try (var run = new Simulation(hour, BugHooks.NONE, false)) {
            var cabinet = run.world().stateDirectory();
            var person = new SimulatedProcess(run.world(), "ann");
            var older = EtcdVersion.parse("3.5.37");
            run.world()
                    .timeline()
                    .after(
                            Duration.ofMinutes(5),
                            () -> cabinet.write(person, cabinet.spec().withVersion(older)));

            assertThat(run.run().recoveredAutomatically()).isTrue();

            assertThat(cabinet.operations())
                    .flatMap(operation -> operation.entries())
                    .filteredOn(entry -> entry.type() == Type.DONE)
                    .filteredOn(
                            entry -> entry.step().filter(StartMember.class::isInstance).isPresent())
                    .hasSize(6)
                    .allSatisfy(entry ->
                            assertThat(entry.evidence()).containsEntry("version", "3.6.18"));
            assertThat(cabinet.events())
                    .filteredOn(entry -> entry.code().equals("DRIFT"))
                    .isNotEmpty();
        }
    }

    /// Denies all membership changes for a day, as etcd's RBAC would.
    private static Etcd denying(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                return world.now() < DAY.toNanos()
                        ? new ChangeOutcome.Refused(Refusal.DENIED, "permission denied")
                        : super.change(endpoint, change, deadline);
            }
        };
    }
}
