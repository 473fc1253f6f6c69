package dev.quorate.tests.local.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.chaos.CrashSweep.Operation;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/// Crashes each operation between an effect and its journal entry, or between an entry and the next
/// decision. Repeating the operation must complete it, with no duplicate steps or orphaned members.
/// Tests that kill real processes are in the package of each command.
class CrashSweepIT {
    private static final long SEED = 20_261_124;

    /// How many kill points to sample from an operation, and how many it has. The tier `explore`
    /// covers every point of every operation.
    private static final Map<Operation, int[]> POINTS =
            new EnumMap<>(
                    Map.of(
                            Operation.REPLACE,
                            new int[] {6, 15},
                            Operation.RESTORE,
                            new int[] {2, 20}));

    /// An upper bound for the journal lines of any operation.
    private static final int LINES_MAX = 60;

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CrashSweep sweep;

    @BeforeAll
    static void prepare() throws Exception {
        sweep = new CrashSweep(QUORATE);
        sweep.prepare();
    }

    @Test
    void operationsRecoverFromCrashAtSampledPoints() throws Exception {
        var random = new Random(SEED);
        var left = new EnumMap<Operation, Deque<Integer>>(Operation.class);
        for (var operation : POINTS.keySet()) {
            var plan = Objects.requireNonNull(POINTS.get(operation));
            var chosen =
                    random.ints(0, plan[1]).distinct().limit(plan[0]).sorted().boxed().toList();
            left.put(operation, new ArrayDeque<>(chosen));
            System.out.printf("crash sweep: %s at %s%n", operation, chosen);
        }
        var points = 0;

        while (!left.isEmpty()) {
            for (var operation : List.copyOf(left.keySet())) {
                var next = Objects.requireNonNull(left.get(operation));
                var point = next.remove();
                assertThat(sweep.crashes(operation, point))
                        .as("%s reaches point %d", operation, point)
                        .isTrue();
                points++;
                if (next.isEmpty()) {
                    left.remove(operation);
                }
            }
        }
        assertThat(points).isEqualTo(8);
    }

    @Tag("explore")
    @ParameterizedTest
    @EnumSource
    void operationRecoversFromCrashAtEveryPoint(Operation operation) throws Exception {
        var point = 0;
        while (sweep.crashes(operation, point)) {
            point++;
            assertThat(point).as("journal lines of %s", operation).isLessThan(LINES_MAX);
        }
        System.out.printf("crash sweep: %s crashed at each of %d points%n", operation, point);
        assertThat(point).isGreaterThanOrEqualTo(operation == Operation.BACKUP ? 2 : 7);
    }
}
