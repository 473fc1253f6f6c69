package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.restore.simulation.Step.Deed;
import dev.quorate.restore.simulation.Step.Mishap;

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
    private static final List<Deed> DEEDS =
            List.of(
                    Deed.WRITE,
                    Deed.WRITE,
                    Deed.WRITE,
                    Deed.WRITE,
                    Deed.COMPACT,
                    Deed.ROLLBACK,
                    Deed.CORRUPT_OBJECT,
                    Deed.DELETE_OBJECT,
                    Deed.FORGE_BACKUP,
                    Deed.LOSE_LOCAL_STATE,
                    Deed.BACKUP,
                    Deed.BACKUP,
                    Deed.BACKUP,
                    Deed.BACKUP,
                    Deed.ARCHIVE,
                    Deed.ARCHIVE,
                    Deed.ARCHIVE,
                    Deed.ARCHIVE,
                    Deed.VERIFY,
                    Deed.PRUNE,
                    Deed.PRUNE,
                    Deed.PRUNE,
                    Deed.RESTORE);

    Scenario {
        steps = List.copyOf(steps);
    }

    static Scenario of(long seed) {
        var random = new SplittableRandom(seed);
        var policy =
                new RetentionPolicy(
                        1 + random.nextInt(2),
                        Duration.ofHours(1 + random.nextInt(30)),
                        random.nextInt(3),
                        random.nextInt(2));
        // Damage excuses missing data, so half of the runs have none.
        var deeds =
                random.nextBoolean()
                        ? DEEDS
                        : DEEDS.stream()
                                .filter(deed ->
                                        deed != Deed.CORRUPT_OBJECT && deed != Deed.DELETE_OBJECT)
                                .toList();
        var steps = new ArrayList<Step>();
        for (var left = STEPS_LEAST + random.nextInt(STEPS_MORE); left > 0; left--) {
            var deed = deeds.get(random.nextInt(deeds.size()));
            steps.add(
                    new Step(
                            deed,
                            1 + random.nextInt(20),
                            random.nextInt(12),
                            deed.managers() && random.nextBoolean()
                                    ? Optional.of(mishap(random, deed))
                                    : Optional.empty()));
        }
        return new Scenario(seed, policy, steps);
    }

    /// Picks a fault. Stale listings apply only to pruning.
    private static Mishap mishap(SplittableRandom random, Deed deed) {
        var kinds = Mishap.Kind.values();
        var kind = kinds[random.nextInt(kinds.length)];
        return new Mishap(
                kind == Mishap.Kind.STALE_LISTING && deed != Deed.PRUNE
                        ? Mishap.Kind.KILLED_AFTER
                        : kind,
                1 + random.nextInt(EFFECTS),
                1 + random.nextInt(20));
    }

    Scenario with(List<Step> other) {
        return new Scenario(seed, policy, other);
    }
}
