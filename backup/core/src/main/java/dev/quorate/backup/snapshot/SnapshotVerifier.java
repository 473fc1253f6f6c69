package dev.quorate.backup.snapshot;

import dev.quorate.BackgroundTask;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BoltFile;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.FileHistory;
import dev.quorate.backup.snapshot.mvcc.HashKvReader;
import dev.quorate.backup.snapshot.mvcc.HistoryCheck;
import dev.quorate.backup.snapshot.mvcc.KeyIndex;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/// Verifies a whole file: the trailer, both meta pages, all reachable pages, the freelist, and
/// every entry and record. This is stricter than `bbolt check` (`tx_check.go`) and `snapshot
/// status`, which accept a flipped bit in a value, a missing trailer and a corrupt second meta
/// page.
///
/// The digest is computed on a separate thread while the tree is read.
final class SnapshotVerifier {

    private final FileBytes bytes;
    private final BoltFile container;
    private final BoltBuckets contents;
    private final long seed;

    SnapshotVerifier(FileBytes bytes, BoltFile container, BoltBuckets contents, long seed) {
        this.bytes = bytes;
        this.container = container;
        this.contents = contents;
        this.seed = seed;
    }

    SnapshotVerdict verify(TrailerRule rule, Callable<DatabaseDigest.Result> checksums)
            throws IOException, InterruptedException {
        try (var task = new BackgroundTask<>("snapshot-digest", checksums)) {
            var findings = new ArrayList<>(container.findings());
            var pass = attempt(this::readAll, findings);
            var digest = attempt(task::get, findings);
            digest.flatMap(DatabaseDigest.Result::finding).ifPresent(findings::add);
            if (rule == TrailerRule.REQUIRED && !container.trailerPresent() && findings.isEmpty()) {
                findings.add(
                        new Corruption(
                                Kind.TRAILER_MISSING,
                                bytes.length(),
                                "the file does not end with a SHA-256 trailer"));
            }
            return findings.isEmpty()
                    ? new SnapshotVerdict.Intact(
                            pass.orElseThrow()
                                    .report(bytes.length(), container, digest.orElseThrow()))
                    : new SnapshotVerdict.Corrupt(List.copyOf(findings));
        }
    }

    private SnapshotScan readAll() throws IOException, InterruptedException {
        try (var arena = Arena.ofConfined()) {
            var state = new StateReader(contents, arena).read();
            var history = new HistoryCheck(state.compactRevision());
            var revisions = new RevisionCheck(contents, state, container.trailerPresent());
            try (var index = new KeyIndex(seed, history)) {
                var pass = new SnapshotScan(bytes, contents, state, history, revisions, index);
                pass.read(arena);
                pass.excludeReplaced(new HashKvReader(new FileHistory(contents), seed), arena);
                return pass;
            }
        }
    }

    /// Runs one part of the verification. If it finds corruption, adds the finding and returns
    /// empty.
    private static <T> Optional<T> attempt(Work<T> work, List<Corruption> findings)
            throws IOException, InterruptedException {
        try {
            return Optional.of(work.run());
        } catch (SnapshotException e) {
            findings.add(e.finding());
        } catch (InternalError e) {
            findings.add(FileBytes.truncated(e).finding());
        }
        return Optional.empty();
    }

    private interface Work<T> {
        T run() throws IOException, InterruptedException;
    }
}
