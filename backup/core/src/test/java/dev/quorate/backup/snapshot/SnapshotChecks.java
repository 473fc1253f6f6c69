package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Shorthand for verifying snapshot files in tests.
public final class SnapshotChecks {

    private SnapshotChecks() {}

    public static SnapshotReport intact(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(TrailerRule.REQUIRED)) {
                case SnapshotVerdict.Intact(var report) -> report;
                case SnapshotVerdict.Corrupt(var findings) ->
                        throw new AssertionError("verification failed: " + findings);
            };
        }
    }

    /// Returns the findings from opening and verifying a file that must have a trailer.
    public static List<Corruption> findings(Path file) throws IOException, InterruptedException {
        return findings(file, TrailerRule.REQUIRED);
    }

    public static List<Corruption> findings(Path file, TrailerRule rule)
            throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(rule)) {
                case SnapshotVerdict.Intact _ -> List.of();
                case SnapshotVerdict.Corrupt(var findings) -> findings;
            };
        } catch (SnapshotException e) {
            return List.of(e.finding());
        }
    }

    public static List<Kind> kinds(Path file) throws IOException, InterruptedException {
        return findings(file).stream().map(Corruption::kind).toList();
    }
}
