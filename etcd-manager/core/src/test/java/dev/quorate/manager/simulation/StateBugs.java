package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.JournalEntry;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/// Planted bugs in how the manager writes and reads its state.
final class StateBugs {
    private StateBugs() {}

    static ClusterState skipsJournalIntent(
            World world, SimulatedProcess program, ClusterState delegate) {
        return ForwardingClusterState.appending(
                delegate, entry -> entry.type() != JournalEntry.Type.INTENT);
    }

    static ClusterState forgetsReplacements(
            World world, SimulatedProcess program, ClusterState delegate) {
        return ForwardingClusterState.reading(
                delegate,
                entry ->
                        entry.step().filter(PlanStep.RemoveMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    static ClusterState forgetsRestarts(
            World world, SimulatedProcess program, ClusterState delegate) {
        return ForwardingClusterState.reading(
                delegate,
                entry ->
                        entry.step().filter(PlanStep.StartMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    /// Drops the requested member count from the journal, so that the spec's count is used instead.
    static ClusterState forgetsRequestedSize(
            World world, SimulatedProcess program, ClusterState delegate) {
        return ForwardingClusterState.reading(
                delegate,
                entry -> {
                    var evidence = new HashMap<>(entry.evidence());
                    evidence.remove("members");
                    return with(entry, entry.at(), evidence);
                });
    }

    static ClusterState ignoresPause(World world, SimulatedProcess program, ClusterState delegate) {
        return new ForwardingClusterState(delegate) {
            @Override
            public Suspensions suspensions() {
                return Suspensions.NONE;
            }
        };
    }

    static ClusterState ignoresMaintenance(
            World world, SimulatedProcess program, ClusterState delegate) {
        return new ForwardingClusterState(delegate) {
            @Override
            public Suspensions suspensions() throws IOException {
                return new Suspensions(delegate.suspensions().pause(), Map.of());
            }
        };
    }

    static void bootstrapsAfterJournalLoss(Simulation simulation, SimulatedProcess program) {
        if (simulation.world().stateDirectory().operations().isEmpty()) {
            simulation.createAs(program);
        }
    }

    static void shrinksSpecToActualSize(Simulation simulation, SimulatedProcess program) {
        var world = simulation.world();
        var voters = world.config().voters().size();
        var spec = world.stateDirectory().spec();
        if (voters > 0 && voters < spec.members()) {
            world.stateDirectory().write(program, spec.withMembers(voters));
        }
    }

    private static JournalEntry dated(JournalEntry entry, Instant at) {
        return with(entry, at, entry.evidence());
    }

    private static JournalEntry with(JournalEntry entry, Instant at, Map<String, String> evidence) {
        return new JournalEntry(
                entry.format(),
                entry.seq(),
                entry.epoch(),
                at,
                entry.type(),
                entry.intent(),
                entry.step(),
                entry.reason(),
                evidence,
                entry.outcome());
    }
}
