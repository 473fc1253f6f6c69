package dev.quorate.backup.foreign;

import com.google.common.io.ByteStreams;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.PageLayout;
import dev.quorate.backup.snapshot.bolt.PageScanner;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.LongStream;

/// A database or snapshot file in any condition, unpacked for a rescue.
///
/// @param database `file` itself, or a copy in the temporary directory
/// @param failedCheck describes a checksum that the content does not match, or that is unreadable
public record DamagedFile(Path file, Path database, Optional<Problem> failedCheck) {
    /// etcd recognizes a trailer by the remainder of the size (`hasChecksum` in
    /// `etcdutl/snapshot/v3_snapshot.go`).
    private static final int SECTOR_BYTES = 512;

    private static final int SAMPLED_PAGES = 4096;

    /// @throws dev.quorate.OperatorException if the file has no trace of a database
    public static DamagedFile open(
            Path file, TemporaryDirectory temporary, TransferListener listener) throws IOException {
        DamagedFile unpacked;
        try {
            unpacked = SnapshotUnpacker.salvage(file, temporary, listener);
        } catch (SnapshotException unusable) {
            throw unusable(file, unusable.finding().detail());
        }
        if (!hasPages(unpacked.database)) {
            throw unusable(file, "it has no page of a database");
        }
        if (unpacked.failedCheck.isEmpty() && contradictsTrailer(unpacked.database)) {
            return new DamagedFile(
                    file,
                    unpacked.database,
                    Optional.of(new Problem("the content does not match its SHA-256")));
        }
        return unpacked;
    }

    private static OperatorException unusable(Path file, String cause) {
        return ErrorCode.NOT_A_SNAPSHOT.error(
                "cannot rescue %s: %s".formatted(file, cause),
                Remedy.check(
                        "pass a snapshot file, a copy of member/snap/db, or the directory that"
                                + " etcd's --data-dir names"));
    }

    /// Returns whether a regular file has a meta page or a leaf of bbolt near its start.
    static boolean hasPages(Path file) throws IOException {
        try (var arena = Arena.ofConfined();
                var channel = FileChannel.open(file)) {
            var pages =
                    new PageScanner(
                            new FileBytes(
                                    channel.map(
                                            FileChannel.MapMode.READ_ONLY,
                                            0,
                                            channel.size(),
                                            arena)));
            return !pages.metas().isEmpty()
                    || LongStream.range(0, Math.min(pages.pages(), SAMPLED_PAGES))
                            .anyMatch(page -> pages.leaf(page).isPresent());
        }
    }

    private static boolean contradictsTrailer(Path snapshot) throws IOException {
        long size = Files.size(snapshot);
        if (size % SECTOR_BYTES != PageLayout.TRAILER_BYTES) {
            return false;
        }
        MessageDigest digest = Sha256.newDigest();
        try (var in = Files.newInputStream(snapshot)) {
            ByteStreams.exhaust(
                    new DigestInputStream(
                            ByteStreams.limit(in, size - PageLayout.TRAILER_BYTES), digest));
            return !Arrays.equals(digest.digest(), in.readAllBytes());
        }
    }
}
