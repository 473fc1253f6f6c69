package dev.quorate.backup.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.history.DataLossHeuristicsTest;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.RepositorySummary.LevelSummary;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
        return new Backup(
                MANIFEST, signing, signer == OURS, List.of(verifications), false, true, false);
    }

    private static RepositorySummary summary(Backup... backups) {
        var catalog =
                new Catalog(
                                "dev",
                                Optional.empty(),
                                List.of(backups),
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(OURS.verifyingKey());
        var log =
                new LogCatalog(
                        "dev",
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        false,
                        UnreadObjects.NONE);
        return RepositorySummary.of(
                RecoveryWindow.of(catalog, log),
                catalog,
                log,
                Optional.empty(),
                day(99),
                "file:///store",
                Lineages.NONE);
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
        var ahead = new Backup(later, signing, true, List.of(), false, true, false);

        assertThat(summary(ahead, backup(OURS)).newest())
                .get()
                .extracting(Newest::id)
                .isEqualTo(MANIFEST.id().toString());
        assertThat(summary(ahead).newest()).isPresent();
    }

    @Test
    void laterDrillOfThisManagerCountsWithTheLastSuccessInTheStore(@TempDir Path root)
            throws IOException {
        var state = ManagerState.open(root).clusterDirectory("dev");
        withDrill(drill(1, Optional.empty())).write(state);
        state.record("last-drill.json", LatestDrill.class)
                .write(drill(2, Optional.of("a key differs")));

        LatestDrill last = RepositorySummary.lastDrill(state).orElseThrow();

        assertThat(last.problem().map(Problem::text)).contains(new Problem("a key differs").text());
        assertThat(last.passedAt()).contains(day(1));
    }

    @Test
    void storedDrillCountsIfItIsLaterButNotInTheFuture(@TempDir Path root) throws IOException {
        var state = ManagerState.open(root).clusterDirectory("dev");
        state.record("last-drill.json", LatestDrill.class)
                .write(drill(2, Optional.of("a key differs")));

        withDrill(drill(3, Optional.empty())).write(state);
        assertThat(RepositorySummary.lastDrill(state)).contains(drill(3, Optional.empty()));

        withDrill(drill(200, Optional.empty())).write(state);
        assertThat(RepositorySummary.lastDrill(state).map(LatestDrill::at)).contains(day(2));
    }

    private static LatestDrill drill(int day, Optional<String> problem) {
        return new LatestDrill(
                1, day(day), problem.map(Problem::new), 1, Map.of(), Optional.empty(), 1);
    }

    private static RepositorySummary withDrill(LatestDrill drill) {
        var window = new RecoveryWindow(List.of(), List.of(), Optional.of(drill));
        return new RepositorySummary(
                1,
                day(99),
                Optional.empty(),
                window,
                List.of(),
                List.of(),
                0,
                Optional.empty(),
                false,
                "file:///store",
                Optional.empty());
    }

    @Test
    void excludesUntrustedBackupsFromSize() {
        var planted = backup(SigningKey.create());

        assertThat(summary(backup(OURS), planted).storedBytes())
                .isEqualTo(MANIFEST.stored().bytes());
    }
}
