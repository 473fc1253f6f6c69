package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.restore.simulation.Step.Action;
import dev.quorate.restore.simulation.Step.Fault;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/// The retention policy and steps of a run, generated from its seed.
record Scenario(long seed, RetentionPolicy policy, List<Step> steps) {
    private static final int STEPS_LEAST = 10;
    private static final int STEPS_MORE = 16;
    private static final int EFFECTS = 5;

    /// The actions, repeated according to their weight.
    private static final List<Action> ACTIONS =
            List.of(
                    Action.WRITE,
                    Action.WRITE,
                    Action.WRITE,
                    Action.WRITE,
                    Action.COMPACT,
                    Action.ROLLBACK,
                    Action.CORRUPT_OBJECT,
                    Action.DELETE_OBJECT,
                    Action.FORGE_BACKUP,
                    Action.LOSE_LOCAL_STATE,
                    Action.BACKUP,
                    Action.BACKUP,
                    Action.BACKUP,
                    Action.BACKUP,
                    Action.ARCHIVE,
                    Action.ARCHIVE,
                    Action.ARCHIVE,
                    Action.ARCHIVE,
                    Action.VERIFY,
                    Action.PRUNE,
                    Action.PRUNE,
                    Action.PRUNE,
                    Action.RESTORE);

    Scenario {
        steps = List.copyOf(steps);
    }

    static Scenario of(long seed) {
        var random = new SplittableRandom(seed);
        var policy =
                new RetentionPolicy(
                        1 + random.nextInt(2),
                        Duration.ofHours(1 + random.nextInt(30)),
                        48,
                        random.nextInt(3),
                        random.nextInt(2));
        // Damage excuses missing data, so half of the runs have none.
        var deeds =
                random.nextBoolean()
                        ? ACTIONS
                        : ACTIONS.stream()
                                .filter(deed ->
                                        deed != Action.CORRUPT_OBJECT
                                                && deed != Action.DELETE_OBJECT)
                                .toList();
        var steps = new ArrayList<Step>();
        for (var left = STEPS_LEAST + random.nextInt(STEPS_MORE); left > 0; left--) {
            var deed = deeds.get(random.nextInt(deeds.size()));
            steps.add(
                    new Step(
                            deed,
                            1 + random.nextInt(20),
                            random.nextInt(12),
                            deed.byManager() && random.nextBoolean()
                                    ? Optional.of(mishap(random, deed))
                                    : Optional.empty()));
        }
        return new Scenario(seed, policy, steps);
    }

    /// Picks a fault. Stale listings apply only to pruning.
    private static Fault mishap(SplittableRandom random, Action deed) {
        var kinds = Fault.Kind.values();
        var kind = kinds[random.nextInt(kinds.length)];
        return new Fault(
                kind == Fault.Kind.STALE_LISTING && deed != Action.PRUNE
                        ? Fault.Kind.KILLED_AFTER
                        : kind,
                1 + random.nextInt(EFFECTS),
                1 + random.nextInt(20));
    }

    Scenario with(List<Step> other) {
        return new Scenario(seed, policy, other);
    }
}
