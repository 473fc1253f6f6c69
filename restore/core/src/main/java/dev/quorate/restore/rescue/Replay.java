package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter.BucketContent;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.Compaction;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.FileHistory;
import dev.quorate.backup.snapshot.mvcc.HashKvReader;
import dev.quorate.backup.snapshot.mvcc.TombstoneRule;
import dev.quorate.io.DurableFiles;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.Tree;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Predicate;

/// The database that results from applying log entries to a base. Closing it deletes its files.
final class Replay implements Closeable {

    private final Arena arena = Arena.ofConfined();
    private final Rescue rescue;
    private final Contents base;
    private final long last;
    private final Path directory;
    private final SnapshotFile file;
    private final Tree tree;
    private final ReplayCheck check;
    private final List<String> losses = new ArrayList<>();

    /// Selects the entries of the result.
    interface Filter {

        /// @param position from 1; the records of the base keep their positions
        boolean keeps(Entry entry, long position) throws IOException;
    }

    private Replay(
            Rescue rescue, Contents base, long revision, long last, Path directory, Path database)
            throws IOException {
        this.rescue = rescue;
        this.base = base;
        this.last = last;
        this.directory = directory;
        this.file = SnapshotFile.open(database);
        this.tree = Database.open(database, arena).current().orElseThrow();
        this.check = new ReplayCheck(file, revision, arena);
    }

    /// Starts etcd only if there are entries.
    ///
    /// @param revision the revision of the base
    /// @param last the last log entry to replay
    static Replay run(
            Rescue rescue, Contents base, long revision, long last, Predicate<RaftLog.Entry> wanted)
            throws IOException, InterruptedException {
        var options = rescue.options;
        var directory = options.work().resolve("replay", 2 * rescue.bytes());
        DurableFiles.deleteTree(directory);
        var database = Files.createDirectory(directory).resolve("base.db");
        // An index of 0 would mark the database as new.
        long index = Math.max(1, base.index());
        new Contents(index, base.compacted(), base.keys(), base.sources(), base.leases())
                .writeTo(database, options.version());
        if (rescue.requests(base.index(), last).anyMatch(wanted)) {
            var requests = rescue.requests(base.index(), last).filter(wanted);
            var etcd = new ScratchEtcd(options.etcd().get(), directory.resolve("etcd"));
            database = etcd.replay(database, requests.map(RaftLog.Entry::data));
        }
        return new Replay(rescue, base, revision, last, directory, database);
    }

    ReplayCheck check() {
        return check;
    }

    long revision() throws IOException {
        return file.revision();
    }

    /// Writes the result with its history, and verifies it. An unfinished compaction is completed,
    /// so that the same input always gives the same file.
    SnapshotVerdict writeHistory() throws IOException, InterruptedException {
        return write(tree.compacted(), false, (_, _) -> true);
    }

    /// Writes only the current keys that a filter accepts, and verifies the result.
    SnapshotVerdict writeKeys(Filter filter) throws IOException, InterruptedException {
        return write(revision(), true, filter);
    }

    private SnapshotVerdict write(long compacted, boolean salvaged, Filter filter)
            throws IOException, InterruptedException {
        boolean compacts = salvaged || compacted > tree.finished();
        var compaction = new Compaction(compacts ? compacted : 0, TombstoneRule.KEPT, false);
        var newest =
                new HashKvReader(new FileHistory(file.contents()), file.seed())
                        .newestPuts(compaction.revision(), arena);
        var sources = new HashMap<String, Tree>();
        BucketName.STATE.forEach(name -> sources.put(name, tree));
        // An alarm would make the restored cluster refuse writes.
        sources.remove(BucketName.ALARM);
        if (base.sources().containsKey(BucketName.META)) {
            sources.put(BucketName.META, base.sources().get(BucketName.META));
        }
        var leases = Contents.noLeases();
        BucketContent keys =
                out -> {
                    var entry = file.entries();
                    for (long position = 1; entry.next(); position++) {
                        if (compaction.keeps(entry, position, newest)
                                && filter.keeps(entry, position)) {
                            check.write(entry, out);
                            if (salvaged && entry.lease() != 0) {
                                leases.add(entry.lease());
                            }
                        }
                    }
                };
        SnapshotVerdict verdict = write(new Contents(last, compacted, keys, sources, leases));
        if (!endsBeforeCompaction(verdict)) {
            return verdict;
        }

        // A restore refuses such a file and suggests a rescue. So the rescue reports the doubt, and
        // ends the history with the mark that etcd's own restore writes.
        losses.add(
                "The history ends before the compact revision %d, so keys may be missing."
                        .formatted(compacted));
        BucketContent marked =
                out -> {
                    keys.writeTo(out);
                    out.add(bumpMark(compacted), new byte[0]);
                };
        return write(new Contents(last, compacted, marked, sources, leases));
    }

    private SnapshotVerdict write(Contents contents) throws IOException, InterruptedException {
        Files.deleteIfExists(rescue.file);
        contents.writeTo(rescue.file, rescue.options.version());
        try (var written = SnapshotFile.open(rescue.file)) {
            return written.verify(TrailerRule.REQUIRED);
        }
    }

    private static boolean endsBeforeCompaction(SnapshotVerdict verdict) {
        return verdict instanceof SnapshotVerdict.Intact(var report)
                && report.warnings().stream()
                        .anyMatch(warning -> warning.kind() == Corruption.Kind.REVISIONS_MISSING);
    }

    /// Returns the name of a revision's first record: the revision, `_`, and 0.
    private static byte[] bumpMark(long revision) {
        return ByteBuffer.allocate(2 * Long.BYTES + 1).putLong(revision).put((byte) '_').array();
    }

    /// Returns the sentences about keys that the written file may lack.
    List<String> losses() {
        return List.copyOf(losses);
    }

    @Override
    public void close() throws IOException {
        check.close();
        file.close();
        arena.close();
        DurableFiles.deleteTree(directory);
    }
}
