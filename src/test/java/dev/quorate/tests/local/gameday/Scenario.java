package dev.quorate.tests.local.gameday;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// The history and the disasters that a seed stands for.
///
/// @param daemon whether a daemon archives and repairs, until the manager's state is lost or rolled
///   back
/// @param copiedAt the index of the step before which the state is copied for
///   [Kind#STATE_ROLLED_BACK]
public record Scenario(
        long seed,
        boolean encrypted,
        boolean daemon,
        List<Step> history,
        int copiedAt,
        Disaster first,
        Timing timing,
        Optional<Disaster> second) {

    /// An event in the life of a cluster.
    public enum Step {
        LARGE_VALUES,
        COMPACT,
        BACKUP,
        DEFRAG,
        RESTART,
        CHANGE_SPEC,
        REPLACE,
        SCALE,
        UPGRADE,
        ROTATE_CA,
        RESTORE,
        /// An in-place restore and its undo.
        UNDO
    }

    public enum Kind {
        MINORITY_LOST,
        MAJORITY_LOST,
        ALL_LOST,
        KILLED,
        STATE_LOST,
        STATE_ROLLED_BACK,
        STORE_DOWN,
        /// All members are killed right after a write, and only the oldest keeps its data.
        POWER_CUT,
        /// After a [#POWER_CUT], the survivor's database file is restored in place.
        POWER_CUT_AND_FILE_RESTORE
    }

    /// When the second disaster strikes.
    public enum Timing {
        /// Before the operator arrives.
        TOGETHER,
        /// After the operator's first change was killed halfway.
        DURING_RECOVERY,
        AFTER_RECOVERY
    }

    /// @param operation the operation that [Kind#KILLED] interrupts
    /// @param whole whether members lose their whole directory or server, and not only etcd's files
    public record Disaster(Kind kind, Step operation, boolean whole) {
        @Override
        public String toString() {
            return switch (kind) {
                case KILLED -> "KILLED in " + operation;
                case MINORITY_LOST, MAJORITY_LOST, ALL_LOST -> kind + (whole ? " entirely" : "");
                case STATE_LOST,
                        STATE_ROLLED_BACK,
                        STORE_DOWN,
                        POWER_CUT,
                        POWER_CUT_AND_FILE_RESTORE ->
                        kind.toString();
            };
        }
    }

    /// Seeds from here on begin with a power cut, which needs local hosts.
    public static final long FIRST_POWER_CUT = 10_000;

    /// Leaves the survivor with large log entries, and with a removed member in its log.
    private static final List<Step> BEFORE_POWER_CUT =
            List.of(Step.LARGE_VALUES, Step.BACKUP, Step.REPLACE, Step.RESTART);

    private static final List<Kind> POWER_CUTS =
            List.of(Kind.POWER_CUT, Kind.POWER_CUT_AND_FILE_RESTORE);

    private static final List<Step> INTERRUPTED =
            List.of(
                    Step.RESTORE,
                    Step.RESTORE,
                    Step.UNDO,
                    Step.REPLACE,
                    Step.SCALE,
                    Step.UPGRADE,
                    Step.ROTATE_CA);

    private static final List<Kind> FIRST =
            List.of(
                    Kind.MINORITY_LOST,
                    Kind.MAJORITY_LOST,
                    Kind.MAJORITY_LOST,
                    Kind.ALL_LOST,
                    Kind.KILLED,
                    Kind.KILLED,
                    Kind.KILLED,
                    Kind.STATE_LOST,
                    Kind.STATE_ROLLED_BACK,
                    Kind.STORE_DOWN);

    private static final List<Kind> SECOND =
            List.of(
                    Kind.MINORITY_LOST,
                    Kind.MAJORITY_LOST,
                    Kind.ALL_LOST,
                    Kind.KILLED,
                    Kind.STATE_LOST,
                    Kind.STATE_LOST,
                    Kind.STATE_ROLLED_BACK,
                    Kind.STATE_ROLLED_BACK,
                    Kind.STORE_DOWN);

    private static final Set<Kind> REPEATABLE =
            Set.of(Kind.MINORITY_LOST, Kind.MAJORITY_LOST, Kind.ALL_LOST, Kind.KILLED);

    public static Scenario of(long seed) {
        var random = new SplittableRandom(seed);
        var powerCut = seed >= FIRST_POWER_CUT;
        var first = disaster(pick(random, powerCut ? POWER_CUTS : FIRST), random);
        var next = disaster(pick(random, SECOND), random);
        while (next.kind() == first.kind() && !REPEATABLE.contains(next.kind())) {
            next = disaster(pick(random, SECOND), random);
        }
        if (first.kind() == Kind.STORE_DOWN && next.kind() == Kind.KILLED) {
            // Several operations need the store to begin.
            next = first;
            first = disaster(Kind.KILLED, random);
        }
        // An outage of the store matters only if something else happens during it.
        var outage = first.kind() == Kind.STORE_DOWN || next.kind() == Kind.STORE_DOWN;
        var second = Optional.of(next).filter(_ -> outage || random.nextInt(5) > 0);
        var timing = outage ? Timing.TOGETHER : pick(random, List.of(Timing.values()));
        if (next.kind() == Kind.KILLED
                && (timing == Timing.TOGETHER || first.kind() == Kind.KILLED)) {
            // No operation begins on a broken cluster, so the recovery is what is killed.
            timing = Timing.DURING_RECOVERY;
        }
        var steps = new ArrayList<>(List.of(Step.values()));
        Collections.shuffle(steps, random);
        var disasters = List.of(first, next);
        // There is only one version to upgrade to.
        if (disasters.stream()
                .anyMatch(each -> each.kind() == Kind.KILLED && each.operation() == Step.UPGRADE)) {
            steps.remove(Step.UPGRADE);
        }
        var history =
                powerCut ? BEFORE_POWER_CUT : List.copyOf(steps.subList(0, random.nextInt(2, 5)));
        return new Scenario(
                seed,
                random.nextInt(5) > 0,
                random.nextInt(4) == 0 && !powerCut,
                history,
                random.nextInt(history.size()),
                first,
                timing,
                second);
    }

    /// Returns this scenario without the steps and the repair of single members that are up to the
    /// owner of an adopted cluster.
    public Scenario adopted() {
        return new Scenario(
                seed,
                encrypted,
                daemon,
                history.stream().map(Scenario::adopted).toList(),
                copiedAt,
                adopted(first),
                timing,
                second.map(Scenario::adopted));
    }

    /// Returns a scenario for a test that does not play it, but sets up its cluster.
    public static Scenario setUpOnly(boolean encrypted, boolean daemon) {
        return new Scenario(
                1,
                encrypted,
                daemon,
                List.of(),
                0,
                of(1).first(),
                Timing.TOGETHER,
                Optional.empty());
    }

    private static Step adopted(Step step) {
        return switch (step) {
            case LARGE_VALUES, BACKUP, RESTORE, UNDO -> step;
            case COMPACT, DEFRAG, RESTART, CHANGE_SPEC -> Step.BACKUP;
            case REPLACE, SCALE -> Step.RESTORE;
            case UPGRADE, ROTATE_CA -> Step.UNDO;
        };
    }

    private static Disaster adopted(Disaster disaster) {
        return new Disaster(
                disaster.kind() == Kind.MINORITY_LOST ? Kind.MAJORITY_LOST : disaster.kind(),
                adopted(disaster.operation()),
                disaster.whole());
    }

    private static Disaster disaster(Kind kind, RandomGenerator random) {
        return new Disaster(kind, pick(random, INTERRUPTED), random.nextBoolean());
    }

    public static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public String toString() {
        return "seed %d (%s%s): %s, state copied before step %d; %s%s"
                .formatted(
                        seed,
                        encrypted ? "encrypted" : "not encrypted",
                        daemon ? ", daemon" : "",
                        history,
                        copiedAt + 1,
                        first,
                        second.map(next -> ", then %s %s".formatted(timing, next)).orElse(""));
    }
}
