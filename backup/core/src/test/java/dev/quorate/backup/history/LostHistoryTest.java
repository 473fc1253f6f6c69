package dev.quorate.backup.history;

import static dev.quorate.backup.history.LostHistory.REVISION_BUMP;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

class LostHistoryTest {
    private static final VerifyingKey KEY = SigningKey.create().verifyingKey();
    private static final LineageId REAL = new LineageId("00000000000000c1-aa");
    private static final LineageId SAME_ID = new LineageId("00000000000000c1-bb");
    private static final LineageId OTHER_ID = new LineageId("00000000000000c2-aa");
    private static final LineageId RESTORED = new LineageId("00000000000000c3-cc");
    private static final long END = 1000;

    private final List<Backup> backups = new ArrayList<>();
    private final List<LineageManifest> opened = new ArrayList<>();
    private final Manifest latest = store(REAL, END, List.of());

    private OptionalLong restoredRevision = OptionalLong.empty();

    private Manifest store(LineageId lineage, long revision, List<Suspicion> suspicions) {
        var stats =
                new DataLossHeuristics.SnapshotStats(
                        Instant.EPOCH.plusSeconds(backups.size()), revision, 250);
        Manifest manifest = DataLossHeuristicsTest.manifest(lineage, stats, suspicions);
        backups.add(new Backup(manifest, KEY, Optional.empty(), false));
        return manifest;
    }

    /// What a snapshot means for `--latest`.
    enum Outcome {
        LATEST,
        LOST,
        UNDECIDED
    }

    private Catalog catalog() {
        return new Catalog(
                        "dev",
                        Optional.empty(),
                        backups,
                        List.of(),
                        List.of(),
                        UnreadObjects.NONE,
                        List.of())
                .markedFor(KEY);
    }

    /// Stores a snapshot that shares either all of the backups or nothing with them.
    private Outcome take(LineageId lineage, long revision, Agreement past) {
        return take(new Continuity.Continues(lineage), revision, past, past);
    }

    private Outcome take(Continuity continuity, long revision, Agreement end, Agreement beginning) {
        Optional<Suspicion> found =
                new LostHistory(
                                latest.lineage(),
                                END,
                                end,
                                beginning,
                                restoredRevision,
                                catalog(),
                                Lineages.of(opened, List.of()))
                        .suspicion(continuity, revision);
        LineageId lineage =
                continuity.opensLineage()
                        ? Lineages.successor(continuity.lineage())
                        : continuity.lineage();
        Manifest stored = store(lineage, revision, found.stream().toList());
        if (stored.undecided()) {
            return Outcome.UNDECIDED;
        }
        return stored.lostHistory() ? Outcome.LOST : Outcome.LATEST;
    }

    private void restoreFrom(LineageId origin) {
        opened.add(
                new LineageManifest(
                        RESTORED,
                        new Incarnation("dev-g1800000000-cc"),
                        RESTORED.clusterId(),
                        Optional.of(new LineageOrigin("dev", origin, 5)),
                        Instant.EPOCH));
    }

    @ParameterizedTest
    @CsvSource({
        // A fresh installation.
        "true, 500, DIFFERENT, EQUAL, LOST",
        "true, 2000, DIFFERENT, DIFFERENT, LOST",
        "false, 2000, DIFFERENT, DIFFERENT, LOST",
        // A rollback, or a playbook that has loaded the same keys again.
        "true, 501, NOT_COMPARABLE, EQUAL, UNDECIDED",
        "true, 2000, DIFFERENT, EQUAL, UNDECIDED",
        "false, 1000, EQUAL, EQUAL, UNDECIDED",
        "false, 2000, NOT_COMPARABLE, NOT_COMPARABLE, UNDECIDED",
        // Nothing is known against it.
        "true, 1000, EQUAL, EQUAL, LATEST",
        "true, 2000, NOT_COMPARABLE, NOT_COMPARABLE, LATEST",
        // A restore with a bump.
        "false, 500000999, DIFFERENT, EQUAL, UNDECIDED",
        "false, 500001000, DIFFERENT, DIFFERENT, LATEST"
    })
    void judgesTheFirstSnapshotOfALineage(
            boolean sameId, long revision, Agreement end, Agreement beginning, Outcome outcome) {
        var continuity = new Continuity.Continues(sameId ? SAME_ID : OTHER_ID);

        assertThat(take(continuity, revision, end, beginning)).isEqualTo(outcome);
    }

    @Test
    void rollbackThatOnlyOtherEvidenceShowsIsUndecided() {
        var rollback = new Continuity.RolledBack(REAL, END, true);

        assertThat(take(rollback, 2000, Agreement.NOT_COMPARABLE, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.UNDECIDED);
    }

    @Test
    void staysLostUntilTheOwnerRestoresAFileWithABump() {
        take(SAME_ID, 5, Agreement.DIFFERENT);

        assertThat(take(SAME_ID, 50_000, Agreement.NOT_COMPARABLE)).isEqualTo(Outcome.LOST);
        assertThat(take(SAME_ID, END + REVISION_BUMP, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.LATEST);
        assertThat(take(SAME_ID, END + REVISION_BUMP + 1, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.LATEST);
    }

    @Test
    void freshInstallationDecidesNoEarlierRollbackButARestoreDoes() {
        take(new Continuity.Continues(SAME_ID), 900, Agreement.DIFFERENT, Agreement.EQUAL);
        take(OTHER_ID, 5, Agreement.DIFFERENT);
        assertThat(catalog().undecided()).containsExactly(SAME_ID);

        restoreFrom(REAL);

        assertThat(take(RESTORED, END + REVISION_BUMP, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.LATEST);
        assertThat(catalog().undecided()).isEmpty();
    }

    @Test
    void recoveryOfTheEmptyClusterDoesNotEndTheLoss() {
        take(OTHER_ID, 5, Agreement.DIFFERENT);
        restoreFrom(OTHER_ID);

        assertThat(take(RESTORED, END + REVISION_BUMP, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.LOST);
        assertThat(take(RESTORED, END + REVISION_BUMP + 9, Agreement.NOT_COMPARABLE))
                .isEqualTo(Outcome.LOST);
    }

    @Test
    void restoreOfANamedPointIsTheOperatorsChoice() {
        take(OTHER_ID, 900, Agreement.EQUAL);
        restoreFrom(OTHER_ID);
        restoredRevision = OptionalLong.of(900);

        assertThat(take(RESTORED, 900, Agreement.DIFFERENT)).isEqualTo(Outcome.LATEST);
    }

    @Test
    void dataThatReplacesARestoreBeforeItsFirstBackupIsNotTakenForIt() {
        restoreFrom(REAL);
        restoredRevision = OptionalLong.of(END + REVISION_BUMP);

        assertThat(take(RESTORED, 2000, Agreement.DIFFERENT)).isEqualTo(Outcome.LOST);
    }
}
