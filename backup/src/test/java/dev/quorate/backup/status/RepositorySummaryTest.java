package dev.quorate.backup.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.history.DataLossHeuristicsTest;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.status.RepositorySummary.LevelSummary;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests the locally cached summary of a repository.
class RepositorySummaryTest {
    private static final SigningKey OURS = SigningKey.create();
    private static final Manifest MANIFEST =
            DataLossHeuristicsTest.manifest(new SnapshotStats(day(0), 100, 10), List.of());

    private static Instant day(int day) {
        return Instant.parse("2026-03-01T00:00:00Z").plus(Duration.ofDays(day));
    }

    private static VerificationRecord verification(VerificationLevel level, int day) {
        return new VerificationRecord(
                MANIFEST.id(),
                MANIFEST.lineage(),
                MANIFEST.stored(),
                level,
                Optional.empty(),
                "test",
                day(day));
    }

    private static Backup backup(SigningKey signer, VerificationRecord... verifications) {
        var signing = new SignatureStatus.Signed(signer.verifyingKey());
        return new Backup(MANIFEST, signing, List.of(verifications), false, true, false);
    }

    private static RepositorySummary summary(Backup... backups) {
        return RepositorySummary.of(
                new Catalog("dev", List.of(backups), List.of(), List.of(), UnreadObjects.NONE),
                new LogCatalog(
                        "dev",
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        false,
                        UnreadObjects.NONE),
                OURS.verifyingKey(),
                Optional.empty(),
                day(99),
                "file:///store");
    }

    @Test
    void weakerVerificationDoesNotRefreshDrillTime() {
        var summary =
                summary(
                        backup(
                                OURS,
                                verification(VerificationLevel.RESTORED, 1),
                                verification(VerificationLevel.HASHKV, 2),
                                verification(VerificationLevel.STRUCTURE, 60)));

        assertThat(summary.levels())
                .extracting(LevelSummary::level, LevelSummary::verifiedAt)
                .containsExactly(
                        tuple("checksum", day(60)),
                        tuple("structure", day(60)),
                        tuple("hashkv", day(2)),
                        tuple("restored", day(1)));
        assertThat(summary.newest()).get().extracting(Newest::verifiedAt).isEqualTo(day(1));
    }

    /// Otherwise it would hide, until that date, that backups have stopped.
    @Test
    void backupDatedInFutureIsNotNewest() {
        var later = DataLossHeuristicsTest.manifest(new SnapshotStats(day(200), 90, 10), List.of());
        var signing = new SignatureStatus.Signed(OURS.verifyingKey());
        var ahead = new Backup(later, signing, List.of(), false, true, false);

        assertThat(summary(ahead, backup(OURS)).newest())
                .get()
                .extracting(Newest::id)
                .isEqualTo(MANIFEST.id().toString());
        assertThat(summary(ahead).newest()).isPresent();
    }

    @Test
    void excludesUntrustedBackupsFromSize() {
        var planted = backup(SigningKey.create());

        assertThat(summary(backup(OURS), planted).storedBytes())
                .isEqualTo(MANIFEST.stored().bytes());
    }
}
