package dev.quorate.backup.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.history.DataLossHeuristicsTest;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests the local record of the last backup and of the last backup that is not suspect.
class LatestBackupTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private static final StoreAddress STORE = new StoreAddress.Directory(Path.of("/store"));

    @TempDir private Path directory;

    @BeforeEach
    void records() throws IOException {
        Files.createDirectory(directory.resolve("records"));
    }

    private LatestBackup take(long revision, String... suspicions) throws IOException {
        return take(STORE, revision, suspicions);
    }

    private LatestBackup take(StoreAddress store, long revision, String... suspicions)
            throws IOException {
        var stateRoot = new StoredClusterState(directory);
        var figures = new SnapshotStats(START.plusSeconds(revision), revision, 100);
        LatestBackup.write(
                stateRoot,
                DataLossHeuristicsTest.manifest(
                        figures,
                        Stream.of(suspicions)
                                .map(text -> new Suspicion(Suspicion.Cause.ROLLBACK, text))
                                .toList()),
                VerificationLevel.STRUCTURE,
                Duration.ofSeconds(1),
                store,
                stateRoot.name() + "/x");
        return LatestBackup.read(stateRoot).orElseThrow();
    }

    @Test
    void suspectBackupsDoNotDisplaceLastGoodOne() throws Exception {
        var good = take(10);
        assertThat(good.selectable()).contains(good);

        take(20, "keys are gone");
        var suspect = take(30, "keys are gone");

        assertThat(suspect.revision()).isEqualTo(30);
        assertThat(suspect.selectable()).contains(good);

        var next = take(40);
        assertThat(next.selectable()).contains(next);
    }

    @ParameterizedTest
    @EnumSource(Suspicion.Cause.class)
    void acceptanceEndsOnlyTheSuspicionsOfLostKeys(Suspicion.Cause cause) throws Exception {
        var state = new StoredClusterState(directory);
        var manifest =
                DataLossHeuristicsTest.manifest(
                        new SnapshotStats(START, 10, 1),
                        List.of(
                                new Suspicion(Suspicion.Cause.KEY_COUNT, "fewer keys"),
                                new Suspicion(cause, "any wording")));
        LatestBackup.write(state, manifest, VerificationLevel.STRUCTURE, Duration.ZERO, STORE, "x");
        VerifyingKey key = SigningKey.create().verifyingKey();
        var accepted =
                new Backup(
                        manifest,
                        new SignatureStatus.Signed(key),
                        true,
                        List.of(),
                        false,
                        true,
                        true);

        LatestBackup.update(
                state,
                new Catalog(
                                "dev",
                                Optional.empty(),
                                List.of(accepted),
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(key));

        boolean ended = cause == Suspicion.Cause.KEY_COUNT || cause == Suspicion.Cause.HISTORY_LOST;
        assertThat(accepted.canBeBase()).isEqualTo(ended);
        assertThat(LatestBackup.read(state).orElseThrow().selectable().isPresent())
                .isEqualTo(ended);
    }

    @Test
    void selectsNoneIfAllAreSuspect() throws Exception {
        assertThat(take(10, "a member has raised the alarm CORRUPT").selectable()).isEmpty();
    }

    /// A one-off backup to another store must not disable the checks for an unmounted disk or a
    /// rollback of the usual store.
    @Test
    void tracksLastBackupPerStore() throws Exception {
        var stateRoot = new StoredClusterState(directory);
        var other = new StoreAddress.Directory(directory.resolve("other"));
        take(10);
        take(20, "keys are gone");
        take(other, 30);
        take(other, 40);

        assertThat(LatestBackup.in(stateRoot, STORE)).get().returns(20L, LatestBackup::revision);
        assertThat(LatestBackup.in(stateRoot, other)).get().returns(40L, LatestBackup::revision);
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> LatestBackup.requireFolder(stateRoot, STORE))
                .withMessageContaining("the disk is not mounted");
        assertThat(take(50).elsewhere()).singleElement().returns(40L, LatestBackup::revision);
    }
}
