package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.BackgroundTask;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.Compaction;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.mvcc.RebuildException.Reason;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;

/// Executes a rebuild: writes a temporary file, verifies it, appends the trailer if asked, syncs it
/// and renames it.
final class RebuildWriter {

    private final RebuildInput source;
    private final Compaction compaction;
    private final Trailer trailer;

    RebuildWriter(RebuildInput source, Compaction compaction, Trailer trailer) {
        this.source = source;
        this.compaction = compaction;
        this.trailer = trailer;
    }

    RebuildResult writeTo(Path target, EntryVisitor live) throws IOException, InterruptedException {
        if (Files.exists(target)) {
            throw new FileAlreadyExistsException(target.toString());
        }
        // The target does not exist, so it is not the root and has a parent.
        var directory = Objects.requireNonNull(target.toAbsolutePath().normalize().getParent());
        // Temporary files are owner-only, as all files with cluster data must be.
        var partial = Files.createTempFile(directory, target.getFileName() + ".", ".partial");
        try (var arena = Arena.ofConfined()) {
            var database = new RebuiltDatabase(source, compaction, arena);
            database.writeTo(partial, live);
            source.requireUnchanged();
            SnapshotReport report;
            try (var sync =
                    new BackgroundTask<>("rebuild-sync", () -> append(partial, new byte[0]))) {
                report = readBack(partial, database.entries());
                var _ = sync.get();
            }
            if (trailer == Trailer.APPENDED) {
                report = appendTrailer(partial, report);
            }
            DurableFiles.rename(partial, target);
            return database.result(target, report);
        } catch (ClosedByInterruptException e) {
            // Clear the interrupt flag, as is usual when throwing InterruptedException.
            var _ = Thread.interrupted();
            var interrupted = new InterruptedException("interrupted while writing");
            interrupted.initCause(e);
            throw interrupted;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private SnapshotReport readBack(Path file, long entries)
            throws IOException, InterruptedException {
        try (var written = SnapshotFile.open(file)) {
            SnapshotVerdict verdict =
                    trailer == Trailer.APPENDED
                            ? written.verify(TrailerRule.OPTIONAL)
                            : written.verifyStructure();
            return switch (verdict) {
                case SnapshotVerdict.Intact(var report) -> {
                    requireEqual("entry count", entries, report.entries());
                    requireEqual("revision", revisionAfter(), report.revision());
                    requireEqual("compact revision", compactedAt(), report.compactRevision());
                    yield report;
                }
                case SnapshotVerdict.Corrupt(var findings) ->
                        throw new RebuildException(
                                Reason.OUTPUT_CORRUPT,
                                "the rebuilt snapshot failed verification: " + findings.getFirst());
            };
        }
    }

    private long revisionAfter() {
        return Math.max(1, Math.max(source.revision(), compaction.revision()));
    }

    private long compactedAt() {
        return compaction.equals(Compaction.NONE)
                ? source.state().compactRevision()
                : compaction.revision();
    }

    private static void requireEqual(String what, long expected, long found)
            throws RebuildException {
        if (expected != found) {
            throw new RebuildException(
                    Reason.OUTPUT_CORRUPT,
                    "the rebuilt snapshot failed verification: %s is %d, expected %d"
                            .formatted(what, found, expected));
        }
    }

    /// Appends the report's SHA-256, syncs the file, and returns its new report.
    static SnapshotReport appendTrailer(Path file, SnapshotReport hashed) throws IOException {
        SnapshotReport complete = hashed.withTrailer();
        append(file, HexFormat.of().parseHex(complete.sha256()));
        return complete;
    }

    /// Appends bytes, and syncs the file.
    private static Path append(Path file, byte[] trailer) throws IOException {
        try (var channel = DurableFiles.append(file)) {
            for (var bytes = ByteBuffer.wrap(trailer); bytes.hasRemaining(); ) {
                channel.write(bytes);
            }
            channel.force(true);
            return file;
        }
    }
}
