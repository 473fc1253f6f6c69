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
import dev.quorate.backup.format.SignatureStatus;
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

    private Manifest store(LineageId lineage, long revision, List<Suspicion> suspicions) {
        var stats =
                new DataLossHeuristics.SnapshotStats(
                        Instant.EPOCH.plusSeconds(backups.size()), revision, 250);
        Manifest manifest = DataLossHeuristicsTest.manifest(lineage, stats, suspicions);
        backups.add(new Backup(manifest, new SignatureStatus.Signed(KEY), Optional.empty(), false));
        return manifest;
    }

    /// Stores a snapshot, and returns whether it has lost the history.
    private boolean take(LineageId lineage, long revision, Agreement past) {
        var catalog =
                new Catalog("dev", backups, List.of(), List.of(), UnreadObjects.NONE, List.of());
        Optional<Suspicion> found =
                new LostHistory(
                                latest.lineage(),
                                END,
                                past,
                                false,
                                catalog,
                                Lineages.of(opened, List.of()))
                        .suspicion(new Continuity.Continues(lineage), revision, KEY);
        return store(lineage, revision, found.stream().toList()).lostHistory();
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
        "true, 500, EQUAL, true",
        "true, 501, EQUAL, false",
        "true, 501, NOT_COMPARABLE, false",
        "true, 2000, DIFFERENT, true",
        "false, 2000, NOT_COMPARABLE, true",
        "false, 1000, EQUAL, false",
        "false, 1000001000, NOT_COMPARABLE, false"
    })
    void judgesTheFirstSnapshotOfALineage(
            boolean sameId, long revision, Agreement past, boolean lost) {
        assertThat(take(sameId ? SAME_ID : OTHER_ID, revision, past)).isEqualTo(lost);
    }

    @Test
    void staysLostUntilTheOwnerRestoresAFileWithABump() {
        take(SAME_ID, 5, Agreement.DIFFERENT);

        assertThat(take(SAME_ID, 50_000, Agreement.NOT_COMPARABLE)).isTrue();
        assertThat(take(SAME_ID, END + REVISION_BUMP, Agreement.NOT_COMPARABLE)).isFalse();
        assertThat(take(SAME_ID, END + REVISION_BUMP + 1, Agreement.NOT_COMPARABLE)).isFalse();
    }

    @Test
    void restoreOfTheEarlierDataEndsTheLoss() {
        take(OTHER_ID, 5, Agreement.DIFFERENT);
        restoreFrom(REAL);

        assertThat(take(RESTORED, END + REVISION_BUMP, Agreement.NOT_COMPARABLE)).isFalse();
    }

    @Test
    void recoveryOfTheEmptyClusterDoesNotEndTheLoss() {
        take(OTHER_ID, 5, Agreement.DIFFERENT);
        restoreFrom(OTHER_ID);

        assertThat(take(RESTORED, END + REVISION_BUMP, Agreement.NOT_COMPARABLE)).isTrue();
        assertThat(take(RESTORED, END + REVISION_BUMP + 9, Agreement.NOT_COMPARABLE)).isTrue();
    }
}
