package dev.quorate.backup.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.backup.log.segment.Segments;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.verify.BackupVerifier;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryCheck.LocalState;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests verification of a backup against the members' HashKV samples.
class HashKvVerificationTest {
    private static final int THEIRS = 1_234_567_890;
    private static final MemberId OTHER = new MemberId(2);

    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest manifest;
    private AgeIdentities identities = AgeIdentities.NONE;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        manifest = stored.snapshot(GoldenBackup.NOON);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private HashKvSample sample(MemberId member, int hash) {
        return new HashKvSample(
                member, manifest.revision(), manifest.compactRevision(), hash, GoldenBackup.NOON);
    }

    /// Returns a sample that matches the backup.
    private HashKvSample agreeing(MemberId member) {
        return sample(member, (int) manifest.hashKv());
    }

    private void archive(HashKvSample... samples) throws Exception {
        archive(SegmentEncryption.NONE, samples);
    }

    private void archive(SegmentEncryption encryption, HashKvSample... samples) throws Exception {
        var local = Files.createDirectories(root.resolve("local"));
        var start = LogPosition.start(StoredCluster.LINEAGE, manifest.revision(), encryption.key());
        try (var tail = ActiveSegment.open(local.resolve("tail"), start, encryption)) {
            Segments.add(tail, manifest.revision() + 1);
            var around =
                    new ActiveSegment.FooterData(
                            new AuthState(false, 1),
                            List.of(samples),
                            new WriterId("0a0b0c0d", "ops1"));
            stored.log.publish(tail.finish(local, around, stored.key));
        }
    }

    private VerifyOptions options() {
        return new VerifyOptions(Optional.of(stored.key), "test", InstantSource.system(), () -> {});
    }

    private Verdict verify() throws Exception {
        return verify(VerificationLevel.HASHKV);
    }

    private Verdict verify(VerificationLevel level) throws Exception {
        return new BackupVerifier(stored.backups, stored.key.verifyingKey(), options())
                .with(stored.log.withIdentities(identities), stored.log.catalog())
                .verify(
                        stored.find(manifest),
                        level,
                        ScratchDirectory.at(root.resolve("scratch")),
                        TransferListener.none());
    }

    /// Encodes a put of a new key at a revision below 16,384.
    private static byte[] put(long revision) {
        var low = (byte) (revision | 0x80);
        var high = (byte) (revision >>> 7);
        return new byte[] {0x0a, 1, 'k', 0x10, low, high, 0x18, low, high, 0x20, 1, 0x2a, 1, 'v'};
    }

    /// Archives one change after the backup, with mismatching samples from two members.
    private void archiveWrongChange() throws Exception {
        long revision = manifest.revision() + 1;
        var samples =
                Stream.of(new MemberId(1), OTHER)
                        .map(member ->
                                new HashKvSample(
                                        member,
                                        revision,
                                        manifest.compactRevision(),
                                        THEIRS,
                                        GoldenBackup.NOON))
                        .toList();
        var start = stored.start(manifest.revision());
        var local = Files.createDirectories(root.resolve("local"));
        try (var tail = ActiveSegment.open(local.resolve("tail"), start)) {
            tail.begin(revision);
            tail.event(false, put(revision));
            tail.end(GoldenBackup.NOON, GoldenBackup.NOON);
            var around =
                    new ActiveSegment.FooterData(
                            new AuthState(false, 1), samples, new WriterId("0a0b0c0d", "ops1"));
            stored.log.publish(tail.finish(local, around, stored.key));
        }
    }

    @Test
    void wrongChangesDoNotInvalidateHashVerifiedBackup() throws Exception {
        archive(agreeing(OTHER));
        verify();
        stored.log.delete(stored.log.catalog().segments().getFirst());
        archiveWrongChange();

        var findings =
                new RepositoryCheck(
                                stored.backups,
                                stored.log,
                                stored.key.verifyingKey(),
                                options(),
                                LocalState.NONE,
                                ScratchDirectory.at(root.resolve("scratch")),
                                TransferListener.none())
                        .run(100, VerificationLevel.HASHKV);

        assertThat(findings.problems())
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.object()).isEqualTo("log/" + StoredCluster.LINEAGE);
                    assertThat(problem.affected())
                            .extracting(MissingRange::first)
                            .containsExactly(manifest.revision() + 1);
                });
        assertThat(findings.good()).contains(manifest.id());
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.HASHKV);
    }

    /// An idle cluster has no segment, and therefore no sample.
    @Test
    void earlierConfirmationCountsIfTheArchiveHasNoSample() throws Exception {
        assertThat(verify().level()).isEqualTo(VerificationLevel.STRUCTURE);
        archive(agreeing(OTHER));
        verify();
        stored.log.delete(stored.log.catalog().segments().getFirst());

        assertThat(verify().level()).isEqualTo(VerificationLevel.HASHKV);
        assertThat(verify().note()).isEmpty();
        assertThat(verify(VerificationLevel.STRUCTURE).level())
                .isEqualTo(VerificationLevel.STRUCTURE);
    }

    @Test
    void earlierConfirmationDoesNotClearLaterMismatch() throws Exception {
        archive(agreeing(OTHER));
        verify();
        stored.log.delete(stored.log.catalog().segments().getFirst());
        archive(sample(new MemberId(1), THEIRS), sample(OTHER, THEIRS));
        verify();
        stored.log.delete(stored.log.catalog().segments().getFirst());

        assertThat(verify().level()).isEqualTo(VerificationLevel.CORRUPT);
    }

    @Test
    void wrongChangesInvalidateBackupWithoutHashVerification() throws Exception {
        archiveWrongChange();

        assertThat(verify().level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.CORRUPT);
    }

    /// Verification records are not encrypted, so a hash would let an attacker confirm a guess of
    /// encrypted data.
    @Test
    void otherHashesOfAnUnknownVersionLeaveTheBackupUnverified() throws Exception {
        byte[] bytes =
                SnapshotBuilder.small()
                        .record("meta", "storageVersion", SnapshotBuilder.utf8("3.99.0"))
                        .build()
                        .array();
        Path file = Files.write(root.resolve("unknown.db"), bytes);
        manifest =
                stored.backups.publish(
                        file,
                        GoldenBackup.draft(
                                file, GoldenBackup.NOON.plusSeconds(1), AgeRecipients.NONE),
                        stored.key,
                        GoldenBackup.context());
        archive(sample(new MemberId(1), THEIRS), sample(OTHER, THEIRS));

        verify();
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.STRUCTURE);

        stored.log.delete(stored.log.catalog().segments().getFirst());
        archive(agreeing(OTHER));
        verify();
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.HASHKV);
    }

    @Test
    void mismatchRecordContainsNoHash() throws Exception {
        archive(sample(new MemberId(1), THEIRS), sample(OTHER, THEIRS));

        verify();

        var verification = stored.find(manifest).lastVerification().orElseThrow();
        assertThat(verification.level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(verification.problem().orElseThrow().text())
                .contains(new Problem("HashKV").text())
                .doesNotContain(
                        new Problem("" + THEIRS).text(),
                        new Problem("" + manifest.hashKv()).text());
    }

    @Test
    void onlyMatchingSampleClearsMismatch() throws Exception {
        archive(sample(new MemberId(1), THEIRS), sample(OTHER, THEIRS));
        verify();

        for (var level : List.of(VerificationLevel.CHECKSUM, VerificationLevel.STRUCTURE)) {
            assertThat(verify(level).problem().map(Problem::text))
                    .contains(new Problem(Backup.HASH_MISMATCH).text());
            assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.CORRUPT);
            assertThat(stored.find(manifest).problem().map(Problem::text))
                    .contains(new Problem(Backup.HASH_MISMATCH).text());
        }

        stored.log.delete(stored.log.catalog().segments().getFirst());
        assertThat(verify().problem().map(Problem::text))
                .get()
                .asString()
                .endsWith("the archive has no HashKV sample for this snapshot");
        archive(agreeing(OTHER));
        assertThat(verify().ok()).isTrue();
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.HASHKV);
    }

    @Test
    void mismatchSurvivesTemporarilyMissingObject() throws Exception {
        archive(sample(new MemberId(1), THEIRS), sample(OTHER, THEIRS));
        verify();
        var data = stored.file(manifest, "data.zst");
        var away = Files.move(data, root.resolve("away"));
        assertThat(verify().problem().map(Problem::text))
                .get()
                .asString()
                .contains("object not found");
        Files.move(away, data);

        assertThat(verify(VerificationLevel.STRUCTURE).problem().map(Problem::text))
                .contains(new Problem(Backup.HASH_MISMATCH).text());
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.CORRUPT);
    }

    /// The member may be the corrupt side, so the backup keeps its level and the operator must
    /// investigate.
    @Test
    void reportsButDoesNotRecordMismatchWithOneMember() throws Exception {
        archive(sample(OTHER, THEIRS));

        assertThat(verify().problem().map(Problem::text))
                .get()
                .asString()
                .contains("the only sampled member");
        assertThat(stored.find(manifest).level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(stored.find(manifest).problem()).isEmpty();
    }

    @Test
    void sourceMemberCannotConfirmItsOwnSnapshot() throws Exception {
        archive(agreeing(manifest.source().member()));

        var verdict = verify();

        assertThat(verdict.level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(verdict.problem()).isEmpty();
        assertThat(verdict.note())
                .get()
                .asString()
                .contains("only the member that provided the snapshot");
    }

    @Test
    void anotherMemberConfirmsSnapshot() throws Exception {
        archive(agreeing(OTHER));

        assertThat(verify().level()).isEqualTo(VerificationLevel.HASHKV);
    }

    @Test
    void onlyMemberOfClusterConfirmsSnapshot() throws Exception {
        var card = GoldenBackup.clusterManifest("uid-1");
        assertThat(card.members())
                .extracting(ClusterManifest.Member::id)
                .containsExactly(manifest.source().member());
        stored.backups.recordOwner(card, stored.key);
        archive(agreeing(manifest.source().member()));

        assertThat(verify().level()).isEqualTo(VerificationLevel.HASHKV);
    }

    @Test
    void unreadableSamplesLeaveLevelAtStructure() throws Exception {
        archive(new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS), agreeing(OTHER));
        expectStructureOnly("encrypted for " + AgeTestKeys.RECIPIENT);

        identities = AgeTestKeys.right(root);
        assertThat(verify().level()).isEqualTo(VerificationLevel.HASHKV);

        var segment = stored.log.catalog().segments().getFirst().key().text();
        var file = root.resolve("store").resolve(segment);
        var bytes = Files.readAllBytes(file);
        bytes[150] ^= 1;
        Files.delete(file);
        Files.write(file, bytes);
        expectStructureOnly("is corrupt");
    }

    private void expectStructureOnly(String why) throws Exception {
        var verdict = verify();

        assertThat(verdict.level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(verdict.note()).get().asString().contains(why);
    }
}
