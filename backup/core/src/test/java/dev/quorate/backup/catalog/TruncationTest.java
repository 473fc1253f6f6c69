package dev.quorate.backup.catalog;

import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;

import dev.quorate.TransferListener;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.BackupCorruption;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.Sha256;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/// Tests that a stored snapshot that is cut at any offset is reported as truncated. [SegmentTest]
/// and [LocalSegmentTest] test the same for segments.
class TruncationTest {
    private static final int PAGE_BYTES = 4096;
    private static final int TRAILER_BYTES = 32;
    private static final int STEP_BYTES = 512;

    @TempDir private Path root;
    private final SigningKey key = SigningKey.create();
    private BackupStore store;
    private BackupRepository backups;
    private ScratchDirectory scratch;
    private byte[] snapshot = new byte[0];

    @BeforeEach
    void open() throws Exception {
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        backups = BackupRepository.open(store, GoldenBackup.CLUSTER);
        scratch = ScratchDirectory.at(Files.createDirectory(root.resolve("scratch")));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private Manifest publish(AgeRecipients recipients) throws Exception {
        var file = GoldenBackup.unpack("3.6.16-compacted", root);
        snapshot = Files.readAllBytes(file);
        return backups.publish(
                file, GoldenBackup.draft(file, NOON, recipients), key, GoldenBackup.context());
    }

    private Path data(Manifest manifest, String name) {
        return root.resolve("store").resolve(backups.location(manifest)).resolve(name);
    }

    private static void replace(Path object, byte[] content) throws IOException {
        Files.delete(object);
        Files.write(object, content);
    }

    @Test
    void reportsTruncatedObject() throws Exception {
        var manifest = publish(AgeRecipients.NONE);
        var object = data(manifest, "data.zst");
        var whole = Files.readAllBytes(object);

        for (int length = 0; length < whole.length; length += STEP_BYTES) {
            replace(object, Arrays.copyOf(whole, length));
            for (var level :
                    new VerificationLevel[] {
                        VerificationLevel.CHECKSUM, VerificationLevel.STRUCTURE
                    }) {
                assertThat(
                                backups.reader()
                                        .inspect(manifest, level, scratch, TransferListener.none()))
                        .as("%s, cut at byte %d", level, length)
                        .get()
                        .extracting(BackupCorruption::problem)
                        .asString()
                        .startsWith("data is truncated: %d of ".formatted(length));
            }
        }
        replace(object, whole);
        assertThat(
                        backups.reader()
                                .inspect(
                                        manifest,
                                        VerificationLevel.STRUCTURE,
                                        scratch,
                                        TransferListener.none()))
                .isEmpty();
    }

    @Test
    void reportsTruncatedEncryptedObjectWithAndWithoutIdentity() throws Exception {
        var manifest = publish(AgeTestKeys.RECIPIENTS);
        var object = data(manifest, "data.zst.age");
        var whole = Files.readAllBytes(object);

        for (int length = 0; length < whole.length; length += STEP_BYTES) {
            replace(object, Arrays.copyOf(whole, length));
            for (var identities :
                    new AgeIdentities[] {AgeIdentities.NONE, AgeTestKeys.right(root)}) {
                var level =
                        identities.any() ? VerificationLevel.STRUCTURE : VerificationLevel.CHECKSUM;
                assertThat(
                                backups.withIdentities(identities)
                                        .reader()
                                        .inspect(manifest, level, scratch, TransferListener.none()))
                        .as("%s, cut at byte %d", level, length)
                        .get()
                        .extracting(BackupCorruption::problem)
                        .asString()
                        .startsWith("data is truncated: ");
            }
        }
    }

    /// The member's stream was cut, so the manifest's digests match the truncated file.
    @Test
    void reportsSnapshotTruncatedBeforeUploadAtEveryPageBoundary() throws Exception {
        var manifest = publish(AgeRecipients.NONE);
        int borders = 0;

        for (int length = PAGE_BYTES; length < snapshot.length; length += PAGE_BYTES) {
            var cut = Arrays.copyOf(snapshot, length);
            var packed = Zstd.compress(cut);
            replace(data(manifest, "data.zst"), packed);
            var consistent = with(manifest, digest(cut), digest(packed));

            // If all pages are present, only the SHA-256 trailer is missing.
            boolean allPages = length == snapshot.length - TRAILER_BYTES;
            assertThat(
                            backups.reader()
                                    .inspect(
                                            consistent,
                                            VerificationLevel.STRUCTURE,
                                            scratch,
                                            TransferListener.none()))
                    .as("cut at byte %d", length)
                    .get()
                    .extracting(BackupCorruption::problem)
                    .asString()
                    .startsWith(allPages ? "TRAILER_MISSING" : "TRUNCATED");
            borders++;
        }
        assertThat(borders).isGreaterThan(10);
    }

    @Test
    void reportsIntactSnapshotThatIsNotTheOneInTheManifest() throws Exception {
        var manifest = publish(AgeRecipients.NONE);
        var other = with(manifest, digest(new byte[snapshot.length]), manifest.stored());
        for (var level :
                new VerificationLevel[] {VerificationLevel.CHECKSUM, VerificationLevel.STRUCTURE}) {
            assertThat(backups.reader().inspect(other, level, scratch, TransferListener.none()))
                    .get()
                    .extracting(BackupCorruption::problem)
                    .asString()
                    .startsWith("after decompression, data is corrupt");
        }
    }

    private static ContentDigest digest(byte[] content) {
        var sha256 = Sha256.newDigest().digest(content);
        return new ContentDigest(HexFormat.of().formatHex(sha256), content.length);
    }

    /// Replaces the stored manifest with one that has these digests.
    private Manifest with(Manifest of, ContentDigest raw, ContentDigest stored) throws IOException {
        var changed =
                new Manifest(
                        of.cluster(),
                        of.clusterUid(),
                        of.lineage(),
                        of.clusterId(),
                        of.etcdVersion(),
                        of.storageVersion(),
                        of.source(),
                        of.revision(),
                        of.compactRevision(),
                        of.keys(),
                        of.hashKv(),
                        raw,
                        stored,
                        of.encryption(),
                        of.auth(),
                        of.toolVersion(),
                        of.takenAt(),
                        of.verifiedAt(),
                        of.suspicions(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        replace(data(of, "manifest.json"), SignedJson.write(changed, key));
        return changed;
    }
}
