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

/// Bugs of what the manager writes down, and of what it makes of it.
final class MemoryBugs {
    private MemoryBugs() {}

    static ClusterState announcesAfterwards(World world, Program program, ClusterState sound) {
        return RecordsAround.appending(sound, entry -> entry.type() != JournalEntry.Type.INTENT);
    }

    static ClusterState forgetsWhatItReplaced(World world, Program program, ClusterState sound) {
        return RecordsAround.reading(
                sound,
                entry ->
                        entry.step().filter(PlanStep.RemoveMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    static ClusterState forgetsWhatItRestarted(World world, Program program, ClusterState sound) {
        return RecordsAround.reading(
                sound,
                entry ->
                        entry.step().filter(PlanStep.StartMember.class::isInstance).isPresent()
                                ? dated(entry, entry.at().minus(Duration.ofDays(3)))
                                : entry);
    }

    /// So it takes the number in the file for what was asked for.
    static ClusterState forgetsWhatWasAskedFor(World world, Program program, ClusterState sound) {
        return RecordsAround.reading(
                sound,
                entry -> {
                    var evidence = new HashMap<>(entry.evidence());
                    evidence.remove("members");
                    return with(entry, entry.at(), evidence);
                });
    }

    static ClusterState heedsNoPause(World world, Program program, ClusterState sound) {
        return new RecordsAround(sound) {
            @Override
            public Suspensions orders() {
                return Suspensions.NONE;
            }
        };
    }

    static ClusterState heedsNoMaintenance(World world, Program program, ClusterState sound) {
        return new RecordsAround(sound) {
            @Override
            public Suspensions orders() throws IOException {
                return new Suspensions(sound.orders().pause(), Map.of());
            }
        };
    }

    static void foundsAnewWithoutAJournal(Simulation simulation, Program program) {
        if (simulation.world().cabinet().operations().isEmpty()) {
            simulation.createAs(program);
        }
    }

    static void wantsWhatItSees(Simulation simulation, Program program) {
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
