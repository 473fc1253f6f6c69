package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.BucketName;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The database that results from applying log entries to a base. Closing it deletes its files.
final class Replay implements Closeable {

    private final Arena arena = Arena.ofConfined();
    private final Contents base;
    private final Path directory;
    private final SnapshotFile file;
    private final Tree tree;
    private final ReplayCheck check;

    /// Selects the entries of the result.
    interface Filter {

        /// @param position from 1; the records of the base keep their positions
        boolean keeps(Entry entry, long position) throws IOException;
    }

    private Replay(Contents base, long revision, Path directory, Path database) throws IOException {
        this.base = base;
        this.directory = directory;
        this.file = SnapshotFile.open(database);
        this.tree = Database.open(database, arena).current().orElseThrow();
        this.check = new ReplayCheck(file, revision, arena);
    }

    /// Starts etcd only if there are entries.
    ///
    /// @param revision the revision of the base
    /// @param bytes an estimate of the size of the result
    static Replay run(
            Contents base,
            long revision,
            Supplier<Stream<RaftLog.Entry>> entries,
            Rescue.Options options,
            long bytes)
            throws IOException, InterruptedException {
        var directory = options.work().resolve("replay", 2 * bytes);
        DurableFiles.deleteTree(directory);
        var database = Files.createDirectory(directory).resolve("base.db");
        // An index of 0 would mark the database as new.
        new Contents(
                        Math.max(1, base.index()),
                        base.compacted(),
                        base.keys(),
                        base.sources(),
                        base.leases())
                .writeTo(database, options.version());
        if (entries.get().findAny().isPresent()) {
            database =
                    new ScratchEtcd(options.etcd().get(), directory.resolve("etcd"))
                            .replay(database, entries.get().map(RaftLog.Entry::data));
        }
        return new Replay(base, revision, directory, database);
    }

    ReplayCheck check() {
        return check;
    }

    long revision() throws IOException {
        return file.revision();
    }

    /// Writes the result with its history, and verifies it. An unfinished compaction is completed,
    /// so that the same input always gives the same file.
    SnapshotVerdict writeTo(Path target, long index, String version)
            throws IOException, InterruptedException {
        return writeTo(target, index, version, tree.compacted(), false, (_, _) -> true);
    }

    /// Writes only the current keys that a filter accepts, and verifies the result.
    SnapshotVerdict writeKeysTo(Path target, long index, String version, Filter filter)
            throws IOException, InterruptedException {
        return writeTo(target, index, version, revision(), true, filter);
    }

    private SnapshotVerdict writeTo(
            Path target,
            long index,
            String version,
            long compacted,
            boolean salvaged,
            Filter filter)
            throws IOException, InterruptedException {
        boolean compacts = salvaged || compacted > tree.finished();
        var compaction = new Compaction(compacts ? compacted : 0, TombstoneRule.KEPT, false);
        var newest =
                new HashKvReader(new FileHistory(file.contents()), file.seed())
                        .newestPuts(compaction.revision(), arena);
        var sources = new HashMap<String, Tree>();
        Stream.of(Contents.STATE).forEach(name -> sources.put(name, tree));
        // An alarm would make the restored cluster refuse writes.
        sources.remove(BucketName.ALARM);
        if (base.sources().containsKey(BucketName.META)) {
            sources.put(BucketName.META, base.sources().get(BucketName.META));
        }
        var leases = Contents.noLeases();
        Files.deleteIfExists(target);
        new Contents(
                        index,
                        compacted,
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
                        },
                        sources,
                        leases)
                .writeTo(target, version);
        try (var written = SnapshotFile.open(target)) {
            return written.verify(TrailerRule.REQUIRED);
        }
    }

    @Override
    public void close() throws IOException {
        check.close();
        file.close();
        arena.close();
        DurableFiles.deleteTree(directory);
    }
}
