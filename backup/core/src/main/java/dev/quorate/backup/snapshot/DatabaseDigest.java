package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.BoltFile;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.PageLayout;
import dev.quorate.io.Sha256;

import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.zip.CRC32C;

/// Computes the database's checksums and compares its SHA-256 with the trailer, in one pass.
final class DatabaseDigest implements Callable<DatabaseDigest.Result> {

    /// @param sha256 of the database, in hexadecimal
    /// @param snapshotSha256 of the database followed by its correct trailer
    /// @param snapshotCrc32c of the same bytes
    record Result(
            String sha256,
            String snapshotSha256,
            int snapshotCrc32c,
            Optional<Corruption> finding) {
        static final Result SKIPPED = new Result("", "", 0, Optional.empty());
    }

    /// Small enough to stay in the CPU cache, because each chunk is read twice.
    private static final int CHUNK_BYTES = 64 * 1024;

    private final FileBytes bytes;
    private final BoltFile container;

    DatabaseDigest(FileBytes bytes, BoltFile container) {
        this.bytes = bytes;
        this.container = container;
    }

    @Override
    public Result call() throws InterruptedException {
        var digest = Sha256.newDigest();
        var checksum = new CRC32C();
        long usedBytes = container.meta().usedBytes();
        var early = new byte[0];
        long at = 0;
        var chunk = new byte[CHUNK_BYTES];
        while (at < container.databaseBytes()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            long stop = at < usedBytes ? usedBytes : container.databaseBytes();
            int length = (int) Math.min(CHUNK_BYTES, stop - at);
            bytes.copy(at, chunk, 0, length);
            digest.update(chunk, 0, length);
            checksum.update(chunk, 0, length);
            at += length;
            if (at == usedBytes) {
                early = copyOf(digest).digest();
            }
        }
        var whole = copyOf(digest).digest();
        checksum.update(whole);
        var hex = HexFormat.of();
        return new Result(
                hex.formatHex(whole),
                hex.formatHex(digest.digest(whole)),
                (int) checksum.getValue(),
                finding(whole, early));
    }

    private Optional<Corruption> finding(byte[] whole, byte[] early) {
        long end = container.databaseBytes();
        if (container.trailerPresent() && Arrays.equals(whole, trailerAt(end))) {
            return Optional.empty();
        }
        long earlyEnd = container.meta().usedBytes() + PageLayout.TRAILER_BYTES;
        if (earlyEnd < bytes.length()
                && Arrays.equals(early, trailerAt(container.meta().usedBytes()))) {
            return Optional.of(
                    new Corruption(
                            Kind.TRAILING_BYTES,
                            earlyEnd,
                            "%d extra bytes after a valid trailer"
                                    .formatted(bytes.length() - earlyEnd)));
        }
        if (!container.trailerPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                new Corruption(
                        Kind.TRAILER_MISMATCH,
                        end,
                        "checksum mismatch: the trailer has SHA-256 %s, but the data has %s"
                                .formatted(
                                        HexFormat.of().formatHex(trailerAt(end)),
                                        HexFormat.of().formatHex(whole))));
    }

    private byte[] trailerAt(long offset) {
        return bytes.copy(offset, PageLayout.TRAILER_BYTES);
    }

    static MessageDigest copyOf(MessageDigest digest) {
        try {
            return (MessageDigest) digest.clone();
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException("the SHA-256 implementation cannot be cloned", e);
        }
    }
}
