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
final class MemoryBugs {
    private MemoryBugs() {}

    static ClusterState skipsJournalIntent(World world, Program program, ClusterState delegate) {
        return RecordsAround.appending(delegate, entry -> entry.type() != JournalEntry.Type.INTENT);
    }

    static ClusterState forgetsReplacements(World world, Program program, ClusterState delegate) {
        return RecordsAround.reading(
                delegate,
                entry ->
                        entry.step().filter(PlanStep.RemoveMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    static ClusterState forgetsRestarts(World world, Program program, ClusterState delegate) {
        return RecordsAround.reading(
                delegate,
                entry ->
                        entry.step().filter(PlanStep.StartMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    /// Drops the requested member count from the journal, so that the spec's count is used instead.
    static ClusterState forgetsRequestedSize(World world, Program program, ClusterState delegate) {
        return RecordsAround.reading(
                delegate,
                entry -> {
                    var evidence = new HashMap<>(entry.evidence());
                    evidence.remove("members");
                    return with(entry, entry.at(), evidence);
                });
    }

    static ClusterState ignoresPause(World world, Program program, ClusterState delegate) {
        return new RecordsAround(delegate) {
            @Override
            public Suspensions orders() {
                return Suspensions.NONE;
            }
        };
    }

    static ClusterState ignoresMaintenance(World world, Program program, ClusterState delegate) {
        return new RecordsAround(delegate) {
            @Override
            public Suspensions orders() throws IOException {
                return new Suspensions(delegate.orders().pause(), Map.of());
            }
        };
    }

    static void bootstrapsAfterJournalLoss(Simulation simulation, Program program) {
        if (simulation.world().cabinet().operations().isEmpty()) {
            simulation.createAs(program);
        }
    }

    static void shrinksSpecToActualSize(Simulation simulation, Program program) {
        var world = simulation.world();
        var voters = world.config().voters().size();
        var spec = world.cabinet().spec();
        if (voters > 0 && voters < spec.members()) {
            world.cabinet().write(program, spec.withMembers(voters));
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
                evidence);
    }
}
