package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.restore.plan.RestoreTarget;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests that a suspect key count and a gap each have an end.
@Tag("simulation")
class AcceptanceScenariosTest {
    @TempDir private Path directory;
    private HistoryWorld world;
    private Node node;

    @BeforeEach
    void adopt() throws Exception {
        world = new HistoryWorld(directory, 1, false, store -> store);
        node = world.addProduction();
        node.write(60);
        node.backUp();
    }

    @AfterEach
    void close() throws IOException {
        world.close();
    }

    private StoredHistory stored() throws IOException {
        return world.stored(world.primary);
    }

    private Restores restores() throws Exception {
        return Restores.elsewhere(world, world.primary, Optional.empty());
    }

    private List<Gap> openGaps(BackupStore store) throws IOException {
        return world.stored(store).openGaps(world.instant());
    }

    private Optional<Backup> suspect(BackupStore store) throws IOException {
        return world.stored(store).backups().awaitingAcceptance();
    }

    private void accept(Manifest backup, SigningKey key) throws Exception {
        world.repository().record(Suspicion.Acceptance.of(backup, "ann", world.instant()), key);
    }

    private void deleteMostKeys() {
        node.etcd.serving().deleteAllBut(world.instant(), 1);
    }

    /// Returns the last revision before the gap. The daemon starts a new chain after it.
    private long compactWhileTheDaemonIsStopped() throws Exception {
        node.archive();
        node.stopDaemon();
        long archived = node.revision();
        node.write(3);
        node.compact();
        node.archive();
        return archived;
    }

    /// Returns the base of a new chain that follows a mass deletion.
    private Manifest suspectBase() throws Exception {
        node.archive();
        deleteMostKeys();
        compactWhileTheDaemonIsStopped();
        node.write(2);
        node.archive();
        return suspect(world.primary).orElseThrow().manifest();
    }

    @Test
    void restoresANamedPointFromABaseWithFewerKeys() throws Exception {
        Manifest base = suspectBase();
        Instant time = world.instant();
        long revision = node.revision();
        world.pass(Duration.ofMinutes(1));
        node.archive().pollRevision();
        node.write(1);
        node.archive();

        assertThat(restores().revision(revision).equalsStateOf(node.etcd.data)).isTrue();
        assertThat(restores().restore(new RestoreTarget.Time(time, time.toString())).revision())
                .isEqualTo(revision);
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> restores().latest())
                .satisfies(
                        refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.LATEST_SUSPECT))
                .satisfies(refusal ->
                        assertThat(refusal.remedy().text())
                                .contains(
                                        "@" + node.revision(),
                                        "for the earlier data",
                                        "accept-loss -c payments --backup " + base.id()));
        assertThat(restores().restore(new RestoreTarget.Newest()).revision())
                .isEqualTo(node.revision());
        assertThat(stored().window().newest().getFirst().last()).isEqualTo(node.revision());
    }

    @Test
    void acceptedBackupIsTheLatestAndTheNewBaselineInBothStores() throws Exception {
        Manifest base = suspectBase();
        world.copyToSecondary();

        accept(base, world.key);
        world.copyToSecondary();
        node.loseState();

        assertThat(restores().latest().revision()).isEqualTo(node.revision());
        assertThat(suspect(world.secondary)).isEmpty();
        assertThat(node.backUp().suspicions()).isEmpty();
        assertThat(untrustedRecords()).isEmpty();
    }

    private List<Catalog.Unreadable> untrustedRecords() throws IOException {
        return world.repository()
                .untrustedRecords(world.key.verifyingKey(), new UnreadObjects.Collector());
    }

    @Test
    void ignoresAnAcceptanceOfAnotherKeyOrOfOtherBytes() throws Exception {
        deleteMostKeys();
        Manifest backup = node.backUp();
        Manifest other = stored().backups().backups().getFirst().manifest();

        accept(backup, SigningKey.create());
        assertThat(suspect(world.primary)).isPresent();
        assertThat(untrustedRecords()).hasSize(1);

        world.repository()
                .record(
                        new Suspicion.Acceptance(
                                backup.id(),
                                backup.lineage(),
                                other.stored(),
                                1,
                                "ann",
                                world.instant()),
                        world.key);
        assertThat(suspect(world.primary)).isPresent();

        accept(backup, world.key);
        assertThat(suspect(world.primary)).isEmpty();
    }

    @Test
    void retentionKeepsASuspectBaseUntilTheWindowHasPassedIt() throws Exception {
        suspectBase();
        long revision = node.revision();
        world.pass(Duration.ofHours(20));
        node.write(1);
        node.compact();
        accept(node.backUp(), world.key);
        world.pass(Duration.ofHours(20));

        world.prune(node, world.primary);
        assertThat(restores().revision(revision).equalsStateOf(node.etcd.data)).isTrue();

        world.pass(Duration.ofDays(2));
        node.backUp();
        world.pass(Duration.ofDays(2));
        node.backUp();
        world.prune(node, world.primary);
        assertThat(stored().backups().backups()).noneMatch(backup -> backup.manifest().suspect());
        try (var records = world.primary.list(HistoryWorld.CLUSTER + "/verifications/")) {
            assertThat(records)
                    .noneMatch(object -> object.key().text().endsWith("acceptance.json"));
        }
    }

    @Test
    void acceptedGapIsClosedInBothStoresButStaysUnrestorable() throws Exception {
        long archived = compactWhileTheDaemonIsStopped();
        world.copyToSecondary();
        assertThat(openGaps(world.secondary)).hasSize(1);

        world.repository()
                .log(world.key.verifyingKey())
                .accept(openGaps(world.primary).getFirst(), world.instant(), world.key);
        world.copyToSecondary();

        assertThat(openGaps(world.primary)).isEmpty();
        assertThat(openGaps(world.secondary)).isEmpty();
        assertThat(stored().window().find(node.lineage().orElseThrow(), archived + 1)).isEmpty();
    }

    @Test
    void gapThatNoSegmentFollowsLeavesTheRetention() throws Exception {
        compactWhileTheDaemonIsStopped();
        node.stopDaemon();
        world.prune(node, world.primary);
        assertThat(openGaps(world.primary)).hasSize(1);

        world.pass(Duration.ofDays(3));
        node.backUp();
        world.prune(node, world.primary);

        assertThat(openGaps(world.primary)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void failedSnapshotsDoNotEnlargeAGap(int failures) throws Exception {
        node.archive();
        node.write(20);
        node.archive();
        node.stopDaemon();
        long archived = node.revision();
        node.write(3);
        node.compact();
        node.etcd.failingSnapshots = failures;

        node.archive();

        assertThat(stored().log().gaps())
                .extracting(Gap::first, Gap::last)
                .containsExactly(tuple(archived + 1, node.revision() - 1));
    }

    @Test
    void gapOmitsTheRevisionsOfASnapshotWithinIt() throws Exception {
        node.archive();
        node.write(1);
        node.archive();
        node.stopDaemon();
        long archived = node.revision();
        node.write(3);
        node.compact();
        node.write(30);
        Manifest between = node.backUp();
        node.write(3);
        node.compact();

        node.archive();

        assertThat(stored().log().gaps())
                .extracting(Gap::first, Gap::last)
                .containsExactly(
                        tuple(archived + 1, between.compactRevision() - 1),
                        tuple(between.revision() + 1, node.revision() - 1));
    }
}
