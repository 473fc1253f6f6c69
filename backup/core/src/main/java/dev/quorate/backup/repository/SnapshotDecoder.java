package dev.quorate.backup.repository;

import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.format.DigestingInput;
import dev.quorate.backup.format.ReadAhead;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DigestingOutput;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/// Streams the data of one backup from the store, using constant memory, and checks it against the
/// manifest.
final class SnapshotDecoder {
    private static final int COPY_BYTES = 256 << 10;

    private final BackupStore store;
    private final ObjectKey data;
    private final Manifest manifest;
    private final AgeIdentities identities;

    /// @param identities used if the backup is encrypted
    SnapshotDecoder(
            BackupStore store,
            RepositoryLayout layout,
            Manifest manifest,
            AgeIdentities identities) {
        this.store = store;
        this.data = layout.data(manifest);
        this.manifest = manifest;
        this.identities = identities;
    }

    private DigestingInput stored(TransferListener listener) throws IOException {
        return new DigestingInput(
                StoredInput.open(store, data, manifest.stored().bytes()), listener);
    }

    /// Checks the digest of the stored object, which needs no identity.
    Optional<BackupCorruption> compareStored(TransferListener listener) throws IOException {
        try (var stored = stored(listener)) {
            var actual = stored.drain();
            return actual.equals(manifest.stored())
                    ? Optional.empty()
                    : Optional.of(BackupCorruption.of(data, difference(actual, manifest.stored())));
        } catch (NoSuchFileException gone) {
            return Optional.of(BackupCorruption.of(data, "object not found"));
        }
    }

    /// Checks the digests of the stored object and of its decoded content.
    Optional<BackupCorruption> compareDecoded(TransferListener listener) throws IOException {
        var raw = new DigestingOutput((_, _, _) -> {});
        return copy(raw, listener).or(() -> rawMismatch(raw.digest()));
    }

    /// Decodes the stored object into a file for reading, without syncing it.
    ///
    /// The signed digest shows that the object is the one that passed the `structure` check during
    /// the backup, and zstd's checksum covers the decompression. Only the local disk remains, for
    /// which a CRC is enough.
    ///
    /// @return the corruption found in the backup
    Optional<BackupCorruption> stage(Path file, TransferListener listener) throws IOException {
        var written = new CRC32C();
        try (var out = Channels.newOutputStream(DurableFiles.create(file))) {
            var damage = copy(new CheckedOutputStream(out, written), listener);
            if (damage.isPresent()) {
                return damage;
            }
        }
        var found = new CRC32C();
        try (var in = FileChannel.open(file)) {
            var buffer = ByteBuffer.allocateDirect(COPY_BYTES);
            while (in.read(buffer.clear()) >= 0) {
                found.update(buffer.flip());
            }
        }
        if (found.getValue() != written.getValue()) {
            throw new IOException(file + " changed on the local disk after it was written");
        }
        return Optional.empty();
    }

    /// Decrypts and decompresses the stored object into a sink. The output is not hashed here.
    ///
    /// @return the corruption found, in which case the caller must discard the output
    Optional<BackupCorruption> copy(OutputStream sink, TransferListener listener)
            throws IOException {
        try (var stored = stored(listener)) {
            var broken = decode(stored, sink);
            var actual = stored.drain();
            if (!actual.equals(manifest.stored())) {
                return Optional.of(
                        BackupCorruption.of(
                                data,
                                difference(actual, manifest.stored())
                                        + broken.map(why -> "; " + why).orElse("")));
            }
            return broken.map(problem -> BackupCorruption.of(data, problem.text()));
        } catch (NoSuchFileException gone) {
            return Optional.of(BackupCorruption.of(data, "object not found"));
        }
    }

    private Optional<BackupCorruption> rawMismatch(ContentDigest decoded) {
        return decoded.equals(manifest.raw())
                ? Optional.empty()
                : Optional.of(
                        BackupCorruption.of(
                                data,
                                "after decompression, " + difference(decoded, manifest.raw())));
    }

    /// Decodes a snapshot into the sink with three threads: to download, hash and decrypt, to
    /// decompress, and to write.
    ///
    /// @return why decoding failed, if it did
    private Optional<Problem> decode(DigestingInput stored, OutputStream sink) throws IOException {
        var buffer = new byte[COPY_BYTES];
        long bytes = 0;
        try (var compressed = new ZstdInputStream(new ReadAhead(decrypted(stored)));
                var decoded = new ReadAhead(compressed)) {
            int read = decoded.read(buffer);
            while (read >= 0) {
                bytes += read;
                if (bytes > manifest.raw().bytes()) {
                    return Optional.of(
                            new Problem(
                                    "uncompressed data is larger than the %d bytes in the manifest"
                                            .formatted(manifest.raw().bytes())));
                }
                sink.write(buffer, 0, read);
                read = decoded.read(buffer);
            }
            return bytes == manifest.raw().bytes()
                    ? Optional.empty()
                    : Optional.of(
                            new Problem(
                                    "after decompression, " + truncated(bytes, manifest.raw())));
        } catch (ZstdIOException | DecryptionException malformed) {
            return Optional.of(
                    new Problem(
                            "decoding failed: %s, before byte %d"
                                    .formatted(malformed.getMessage(), stored.bytes())));
        }
    }

    private InputStream decrypted(InputStream stored) throws IOException {
        return manifest.encryption().isPresent() ? identities.decrypt(stored) : stored;
    }

    private static String difference(ContentDigest found, ContentDigest expected) {
        if (found.bytes() < expected.bytes()) {
            return truncated(found.bytes(), expected);
        }
        return found.bytes() > expected.bytes()
                ? "data is corrupt: larger than the %d bytes in the manifest"
                        .formatted(expected.bytes())
                : "data is corrupt: sha256 is %s, but the manifest says %s"
                        .formatted(found.sha256(), expected.sha256());
    }

    private static String truncated(long bytes, ContentDigest expected) {
        return "data is truncated: %d of %d bytes".formatted(bytes, expected.bytes());
    }

    /// Checks the structure of a decoded snapshot file and compares its digest and statistics with
    /// the manifest.
    Optional<BackupCorruption> inspect(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(TrailerRule.REQUIRED)) {
                case SnapshotVerdict.Intact(var report) ->
                        rawMismatch(new ContentDigest(report.snapshotSha256(), report.fileBytes()))
                                .or(() -> compare(report));
                case SnapshotVerdict.Corrupt(var findings) ->
                        Optional.of(corruption(findings.getFirst()));
            };
        } catch (SnapshotException unreadable) {
            return Optional.of(corruption(unreadable.finding()));
        }
    }

    /// @throws OperatorException if a newer Quorate has stored a format that this one cannot read
    private BackupCorruption corruption(Corruption finding) {
        boolean unknownVersion =
                EtcdVersion.reported(manifest.storageVersion())
                        .filter(version -> !version.known())
                        .isPresent();
        if (unknownVersion && finding.kind() == Corruption.Kind.FORMAT_UNSUPPORTED) {
            throw ErrorCode.UNSUPPORTED_VERSION.error(
                    "cannot read backup %s: %s".formatted(manifest.id(), finding.detail()),
                    Remedy.check("upgrade Quorate").then(Remedy.RETRY));
        }
        return new BackupCorruption(data, finding.toString(), OptionalLong.of(finding.offset()));
    }

    private Optional<BackupCorruption> compare(SnapshotReport report) {
        var same =
                report.revision() == manifest.revision()
                        && report.compactRevision() == manifest.compactRevision()
                        && report.keys() == manifest.keys()
                        && Integer.toUnsignedLong(report.hashKv()) == manifest.hashKv();
        return same
                ? Optional.empty()
                : Optional.of(
                        BackupCorruption.of(
                                data,
                                "snapshot has revision %d, compact revision %d, key count %d and HashKV %d, but the manifest says %d, %d, %d and %d"
                                        .formatted(
                                                report.revision(),
                                                report.compactRevision(),
                                                report.keys(),
                                                Integer.toUnsignedLong(report.hashKv()),
                                                manifest.revision(),
                                                manifest.compactRevision(),
                                                manifest.keys(),
                                                manifest.hashKv())));
    }
}
