package dev.quorate.restore.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.restore.simulation.Step.Action;
import dev.quorate.restore.simulation.Step.Fault;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Tests that the recovery window stays restorable under store, cluster and manager faults.
@Tag("simulation")
class StoreSimulationTest {
    /// The seeds of the tier check. They must detect every planted bug.
    private static final int SEEDS = 25;

    private static final int SEEDS_THOROUGH = 300;

    private static SeedRunner seeds;

    @BeforeAll
    static void prepare() throws IOException {
        seeds = new SeedRunner();
    }

    @AfterAll
    static void close() throws IOException {
        seeds.close();
    }

    @Test
    @Tag("sampled")
    @Tag("seeds")
    void preservesInvariants() throws Exception {
        List<Long> chosen = TestTier.seeds("simulation.stores.seeds", 1, 4, SEEDS, SEEDS_THOROUGH);
        assertNoViolations(chosen.getFirst(), chosen.getLast());
    }

    /// With this seed, the only base snapshot is deleted, and verification must be free to say so.
    @Test
    void deletedBaseSnapshotIsNoFalseAlarm() throws Exception {
        long seed = 563_317_316;
        assertNoViolations(seed, seed);
    }

    private static void assertNoViolations(long first, long last) throws Exception {
        var failed = new TreeMap<Long, String>();
        for (var seed = first; seed <= last; seed++) {
            var violation = seeds.execute(Scenario.of(seed), BugHooks.NONE);
            if (violation.isPresent()) {
                failed.put(seed, String.valueOf(violation.get().getMessage()));
            }
        }

        assertThat(failed)
                .withFailMessage(() -> failed + "\n" + story(failed.firstKey()))
                .isEmpty();
    }

    private static String story(long seed) {
        try {
            return seeds.report(Scenario.of(seed), BugHooks.NONE);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Tests the simulation itself.
    @Test
    void detectsEveryPlantedBug() throws Exception {
        var table = new StringBuilder("%-40s %5s  found by%n".formatted("planted bug", "seed"));
        var missed = new ArrayList<PlantedBug>();
        for (var bug : PlantedBug.values()) {
            var seed = bug.likelySeed() - 1;
            var lastSeed = seed + SEEDS;
            var found = Optional.<String>empty();
            while (found.isEmpty() && seed < lastSeed) {
                seed++;
                found = seeds.execute(Scenario.of(seed), bug.flaws()).map(Throwable::getMessage);
            }
            if (found.isEmpty()) {
                missed.add(bug);
            }
            table.append("%-40s %5d  %s%n".formatted(bug, seed, found.orElse("nothing")));
        }
        System.out.println(table);
        assertThat(missed).isEmpty();
    }

    /// No change after the snapshots was archived, so only the snapshots reveal the rollback. The
    /// new history may be behind or ahead of them.
    @ParameterizedTest
    @ValueSource(ints = {8, 9})
    void newArchiveDetectsRollback(int revisions) throws Exception {
        var steps =
                List.of(
                        step(Action.WRITE, 20),
                        step(Action.BACKUP, 1),
                        step(Action.ROLLBACK, revisions),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 20),
                        step(Action.ARCHIVE, 1));

        assertThat(play(steps)).isEmpty();
    }

    /// The old history's archive must not be applied to a snapshot of the new history.
    @Test
    void firstSnapshotAfterRollbackStartsNewLineage() throws Exception {
        var steps =
                List.of(
                        step(Action.WRITE, 20),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 20),
                        step(Action.ROLLBACK, 15),
                        step(Action.WRITE, 4),
                        step(Action.BACKUP, 1));

        assertThat(play(steps)).isEmpty();
    }

    /// The archive resumes from a snapshot taken after a compaction.
    @Test
    void recordsGapBeforeNewBaseSnapshot() throws Exception {
        var steps =
                List.of(
                        step(Action.WRITE, 20),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 4),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 20),
                        step(Action.COMPACT, 5),
                        step(Action.BACKUP, 1),
                        step(Action.ARCHIVE, 1));

        assertThat(play(steps)).isEmpty();
    }

    /// The first unarchived revision is the compaction revision. With these seeds it puts one key
    /// and deletes another.
    @ParameterizedTest
    @ValueSource(longs = {110, 113})
    void detectsDeletionDroppedByCompaction(long seed) throws Exception {
        var steps =
                List.of(
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 20),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 4),
                        step(Action.COMPACT, 3),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 21));

        assertThat(play(seed, steps)).isEmpty();
    }

    /// The cluster still has the lost revisions when the archiver starts, but not later.
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void corruptSpooledSegmentLeavesNoGap(int segment) throws Exception {
        var away = new Fault(Fault.Kind.STORE_DOWN, 2, 20);
        var steps =
                List.of(
                        step(Action.WRITE, 20),
                        step(Action.ARCHIVE, 1),
                        step(Action.WRITE, 40),
                        new Step(Action.ARCHIVE, 1, 1, Optional.of(away)),
                        step(Action.CORRUPT_SPOOL, segment),
                        step(Action.ARCHIVE, 1),
                        step(Action.COMPACT, 1));

        assertThat(play(steps)).isEmpty();
    }

    /// The crash follows the member's start, and clients use the cluster before the restore is
    /// rerun.
    @Test
    void resumesRestoreInterruptedBeforeVerification() throws Exception {
        var killed = new Fault(Fault.Kind.KILLED_AFTER, 3, 1);
        var steps =
                List.of(
                        step(Action.WRITE, 20),
                        step(Action.BACKUP, 1),
                        new Step(Action.RESTORE, 2, 1, Optional.of(killed)));

        assertThat(play(steps)).isEmpty();
    }

    @Test
    void backupStopsAfterLosingLockWhileClaimingItsFolder() throws Exception {
        var hangs = new Fault(Fault.Kind.LOCK_LOST, 1, 1);

        assertThat(play(List.of(new Step(Action.BACKUP, 1, 1, Optional.of(hangs))))).isEmpty();
    }

    private static Optional<Violation> play(List<Step> steps) throws Exception {
        return play(1, steps);
    }

    private static Optional<Violation> play(long seed, List<Step> steps) throws Exception {
        return seeds.execute(
                new Scenario(seed, new RetentionPolicy(1, Duration.ofDays(1)), steps),
                BugHooks.NONE);
    }

    private static Step step(Action deed, int size) {
        return new Step(deed, size, 1, Optional.empty());
    }
}
