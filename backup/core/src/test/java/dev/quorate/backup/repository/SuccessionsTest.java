package dev.quorate.backup.repository;

import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DigestSet;
import dev.quorate.io.Sha256;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests a repository whose signing key is replaced, by its owner or by an attacker.
class SuccessionsTest {
    @TempDir private Path root;
    private StoredCluster stored;
    private SigningKey first;
    private Manifest oldest;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        first = stored.key;
        recordOwner(first);
        oldest = stored.snapshot(NOON);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    @Test
    void newestFingerprintCoversAllEarlierKeys() throws Exception {
        var before = stored.segments(stored.start(oldest.revision()), 2);
        var second = takeOver(first);
        var between = stored.segments(before.getLast().end(), 2, second);
        var third = takeOver(second);
        stored.segments(between.getLast().end(), 2, third);

        assertThat(lastRevision(trust(third))).isEqualTo(oldest.revision() + 60);
        assertThat(stored.backups.log(trust(third)).catalog().problems()).isEmpty();
        assertThat(stored.backups.successions().replacement(trust(third))).isEmpty();
        assertThat(stored.backups.namedSigner().orElseThrow().andPredecessors())
                .containsExactlyElementsOf(third.verifyingKey().andPredecessors());
    }

    @Test
    void earlierFingerprintDoesNotCoverSuccessorButReportsIt() throws Exception {
        var before = stored.segments(stored.start(oldest.revision()), 2);
        var second = takeOver(first);
        stored.segments(before.getLast().end(), 2, second);

        assertThat(lastRevision(trust(first))).isEqualTo(oldest.revision() + 20);
        assertThat(stored.backups.successions().replacement(trust(first)).orElseThrow().text())
                .contains("with a new signing key")
                .doesNotContain("SHA256:");
        assertThat(lastRevision(trust(first, second))).isEqualTo(oldest.revision() + 40);
        assertThat(stored.backups.successions().replacement(trust(first, second))).isEmpty();
    }

    @Test
    void replacedKeyIsTrustedForNothingNewEvenIfItIsNamedToo() throws Exception {
        var before = stored.segments(stored.start(oldest.revision()), 2);
        SigningKey second = takeOver(first);
        stored.segments(before.getLast().end(), 2, first);
        stored.snapshot(NOON.plusSeconds(600), first);
        SigningKey third = takeOver(second);

        for (VerifyingKey trusted : List.of(trust(second), trust(first, second), trust(third))) {
            assertThat(lastRevision(trusted)).isEqualTo(oldest.revision() + 20);
            assertThat(stored.backups.trusting(trusted).catalog().backups())
                    .extracting(Backup::manifest)
                    .containsExactly(oldest);
            assertThat(stored.backups.log(trusted).catalog().problems()).isEmpty();
        }
    }

    @Test
    void longListOfEndorsementsIsStoredInParts() throws Exception {
        DigestSet digests =
                DigestSet.of(
                        IntStream.range(0, 60_001)
                                .mapToObj(i -> Sha256.ofBytes(BigInteger.valueOf(i).toByteArray()))
                                .toList());
        SigningKey second = SigningKey.create().replacing(List.of(first.verifyingKey()), digests);

        stored.backups.successions().publish(second);

        assertThat(trust(second).endorsed().encoded()).isEqualTo(digests.encoded());
    }

    @Test
    void revokedHoldStillProtectsItsBackup() throws Exception {
        SigningKey second = takeOver(first);

        stored.backups.holds().hold(oldest, "wanted", first);

        assertThat(stored.backups.holds().held(oldest, second.verifyingKey())).isTrue();
    }

    @Test
    void trustsOnlyKeysThatSignedSomething() throws Exception {
        var unknown = SigningKey.create();

        assertThat(stored.backups.successions().trust(fingerprints(unknown))).isEmpty();
        assertThat(trust(unknown, first).andPredecessors()).containsExactly(first.verifyingKey());
    }

    @Test
    void successorPrunesEarlierBackupsUnlessEitherKeyHoldsThem() throws Exception {
        var heldLater = stored.snapshot(NOON.plusSeconds(60));
        stored.snapshot(NOON.plusSeconds(120));
        stored.backups.holds().hold(oldest, "wanted", first);
        var second = takeOver(first);
        stored.backups.holds().hold(heldLater, "wanted", second);
        var newest = stored.snapshot(NOON.plusSeconds(180), second);
        var backups = stored.backups.trusting(second.verifyingKey());
        var pruner =
                new Pruner(
                        backups,
                        backups.log(second.verifyingKey()),
                        second,
                        new RetentionPolicy(1, Duration.ZERO),
                        InstantSource.fixed(NOON.plusSeconds(3600)));

        assertThat(pruner.plan().backups().removed()).hasSize(1);
        pruner.run(() -> {});

        assertThat(backups.catalog().backups())
                .extracting(Backup::manifest)
                .containsExactly(oldest, heldLater, newest);
    }

    @Test
    void verificationRecordOfSuccessorCountsOnlyIfItIsTrusted() throws Exception {
        var second = takeOver(first);
        stored.backups.record(
                new VerificationRecord(
                        oldest.id(),
                        oldest.lineage(),
                        oldest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(new Problem("checksum mismatch")),
                        Optional.empty(),
                        "test",
                        NOON.plusSeconds(60)),
                second);

        assertThat(level(trust(second))).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(level(trust(first))).isEqualTo(VerificationLevel.STRUCTURE);
    }

    @Test
    void secondOfTwoConcurrentTakeoversIsReported() throws Exception {
        var late = SigningKey.create().replacing(trust(first).andPredecessors(), DigestSet.EMPTY);
        var winner = takeOver(first);

        expectReported(first, late);
        recordOwner(winner);
    }

    @Test
    void successorRestoresDeletedRecord() throws Exception {
        var second = takeOver(first);
        Files.delete(record(first));
        Files.delete(
                root.resolve("store")
                        .resolve(
                                new RepositoryLayout(CLUSTER)
                                        .endorsement(second.verifyingKey(), 0)
                                        .text()));
        assertThat(stored.catalog().markedFor(trust(second)).latest()).isEmpty();

        recordOwner(second);

        assertThat(record(first)).exists();
        assertThat(stored.catalog().markedFor(trust(second)).latest()).isPresent();
    }

    /// Either would keep a real successor from storing its record, so neither may be ignored.
    @Test
    void copiedOrDamagedRecordIsReported() throws Exception {
        var second = takeOver(first);

        StoredCluster.copy(record(first), record(second));
        expectReported(second, second);

        StoredCluster.replace(record(second), new byte[] {1});
        expectReported(second, second);
    }

    @Test
    void editedRecordEndorsesNoKey() throws Exception {
        var second = takeOver(first);
        var attacker = SigningKey.create().verifyingKey();
        var text = Files.readString(record(first));
        assertThat(text).contains(first.verifyingKey().toBase64());

        Files.delete(record(first));
        Files.writeString(
                record(first), text.replace(first.verifyingKey().toBase64(), attacker.toBase64()));

        assertThat(trust(second).predecessors()).doesNotContain(attacker);
    }

    private void expectReported(SigningKey replaced, SigningKey own) throws IOException {
        Successions.Replacement found =
                stored.backups.successions().replacement(own.verifyingKey()).orElseThrow();
        assertThat(found.undo().text())
                .contains(record(replaced).getFileName().toString())
                .doesNotContain("SHA256:");
    }

    private SigningKey takeOver(SigningKey earlier) throws Exception {
        var scan = new EndorsementScan(CLUSTER, trust(earlier), Optional.empty());
        scan.add(stored.store, stored.backups.index());
        SigningKey next =
                SigningKey.create().replacing(trust(earlier).andPredecessors(), scan.endorsed());
        recordOwner(next);
        return next;
    }

    private void recordOwner(SigningKey key) throws Exception {
        stored.backups.recordOwner(
                GoldenBackup.clusterManifest(key.verifyingKey().fingerprint()), key);
    }

    private VerifyingKey trust(SigningKey... keys) throws IOException {
        return stored.backups.successions().trust(fingerprints(keys)).orElseThrow();
    }

    private static List<String> fingerprints(SigningKey... keys) {
        return Stream.of(keys).map(key -> key.verifyingKey().fingerprint()).toList();
    }

    private Path record(SigningKey replaced) {
        var key = new RepositoryLayout(CLUSTER).succession(replaced.verifyingKey());
        return root.resolve("store").resolve(key.text());
    }

    private VerificationLevel level(VerifyingKey trusted) throws IOException {
        return stored.backups.trusting(trusted).catalog().backups().getFirst().level();
    }

    private long lastRevision(VerifyingKey trusted) throws IOException {
        return RecoveryWindow.of(
                        stored.catalog().markedFor(trusted), stored.backups.log(trusted).catalog())
                .newest()
                .getFirst()
                .last();
    }
}
