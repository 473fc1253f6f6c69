package dev.quorate.backup.snapshot.bolt;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.backup.snapshot.SnapshotChecks;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;

/// The fuzzing entry point. For any input, the snapshot engine must return a report or a finding.
/// Any other exception is a bug, and so is a file that passes verification but cannot be read or
/// rebuilt.
///
/// Each input is read unchanged and again with corrected checksums, because a fuzzer would
/// otherwise never get past them.
public final class ReaderFuzz {

    private static final Path DIRECTORY = directory();
    private static final int CHECKSUMMED_BYTES_MIN = 2 * PageLayout.PAGE_BYTES_MIN + 32;

    private ReaderFuzz() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException, InterruptedException {
        run(input, _ -> {});
    }

    /// @param reached receives the kind of each finding
    public static void run(byte[] input, Consumer<String> reached)
            throws IOException, InterruptedException {
        read(Files.write(DIRECTORY.resolve("snapshot.db"), input), reached);
        if (input.length >= CHECKSUMMED_BYTES_MIN) {
            read(withValidChecksums(input).write(DIRECTORY), reached);
        }
    }

    /// Writes small valid seed files to their own directory.
    public static void writeSeeds(Path directory) throws IOException {
        var grant = new byte[] {8, 77, 16, 60, 24, 30};
        var seeds =
                Map.of(
                        "empty", SnapshotBuilder.empty(),
                        "branches", SnapshotBuilder.small().freelist(2),
                        "inline", SnapshotBuilder.small().inlineKeys(),
                        "compacted", SnapshotBuilder.small().compacted(9, 9),
                        "compacting", SnapshotBuilder.small().compacted(9, 5),
                        "lease",
                                SnapshotBuilder.small()
                                        .record("lease", SnapshotBuilder.bigEndian(77), grant, 0));
        for (var seed : seeds.entrySet()) {
            var file = seed.getValue().pageBytes(PageLayout.PAGE_BYTES_MIN).build();
            Files.write(directory.resolve(seed.getKey()), file.array());
        }
    }

    private static SnapshotBytes withValidChecksums(byte[] input) {
        int stated = ByteBuffer.wrap(input).order(ByteOrder.LITTLE_ENDIAN).getInt(24);
        int fits = Math.min(PageLayout.PAGE_BYTES_MAX, (input.length - 32) / 2);
        int pageBytes =
                stated >= PageLayout.PAGE_BYTES_MIN && stated <= fits
                        ? stated
                        : PageLayout.PAGE_BYTES_MIN;
        return new SnapshotBytes(input.clone(), pageBytes).fixMetaChecksums().fixTrailer();
    }

    private static void read(Path path, Consumer<String> reached)
            throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(path)) {
            switch (snapshot.verify(TrailerRule.REQUIRED)) {
                case SnapshotVerdict.Intact(var report) -> readIntact(snapshot, report);
                // Callers may still read a file that failed verification.
                case SnapshotVerdict.Corrupt(var findings) -> {
                    findings.forEach(finding -> reached.accept(finding.kind().name()));
                    readAll(snapshot);
                }
            }
        } catch (SnapshotException refused) {
            requireDetail(refused);
        }
    }

    private static void readIntact(SnapshotFile snapshot, SnapshotReport report)
            throws InterruptedException {
        try {
            readAll(snapshot);
            rebuild(snapshot, report);
        } catch (IOException e) {
            throw new AssertionError("passed verification but cannot be read: " + report, e);
        }
    }

    private static void rebuild(SnapshotFile snapshot, SnapshotReport report)
            throws IOException, InterruptedException {
        var target = DIRECTORY.resolve("rebuilt.db");
        Files.deleteIfExists(target);
        Rebuild.from(snapshot).compactedAt(report.revision()).writeTo(target);
        if (!SnapshotChecks.findings(target).isEmpty()) {
            throw new AssertionError("rebuilding a valid file produced a corrupt one: " + report);
        }
    }

    private static void readAll(SnapshotFile snapshot) throws IOException, InterruptedException {
        var entries = snapshot.entries();
        while (entries.next()) {
            entries.key();
            entries.value();
        }
        snapshot.forEachLease(_ -> {});
        for (var name : snapshot.buckets()) {
            var records = snapshot.bucket(name);
            while (records.next()) {
                records.key();
                records.value();
            }
        }
        snapshot.auth();
        snapshot.hashKv(0, Math.max(0, snapshot.state().compactRevision()));
    }

    private static void requireDetail(SnapshotException refused) {
        if (refused.finding().detail().isEmpty()) {
            throw new AssertionError("finding has no detail", refused);
        }
    }

    private static Path directory() {
        try {
            var directory = Files.createTempDirectory("quorate-fuzz");
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
