package dev.quorate.backup.repository;

import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.LogEventSource;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Writes the repository of a cluster from puts and deletions, without an etcd. It holds no value
/// in memory, so the repository can be larger than the heap.
public final class WrittenRepository implements AutoCloseable {
    public final Path directory;
    public final SigningKey key = SigningKey.create();
    public final ChangeLog log;

    private final Path work;
    private final BackupStore store;
    private final Map<String, Live> live = new HashMap<>();
    private final List<HashKvSample> samples = new ArrayList<>();
    private LogPosition archived = LogPosition.start(GoldenBackup.LINEAGE, 1);
    private @Nullable ActiveSegment tail;
    private Path snapshot;
    private long revision = 1;
    private boolean inRevision;

    private record Live(long created, long version) {}

    public WrittenRepository(Path root) throws IOException {
        directory = root.resolve("store");
        work = Files.createDirectories(root.resolve("work"));
        store = Stores.openOrCreate(new StoreAddress.Directory(directory), StoreSettings.DEFAULT);
        log = ChangeLog.open(store, GoldenBackup.CLUSTER, key.verifyingKey());
        snapshot = SnapshotBuilder.empty().build().write(work);
    }

    /// Returns the options with which a command reads this repository.
    public List<String> options() {
        return List.of(
                "-c", GoldenBackup.CLUSTER,
                "--store", directory.toString(),
                "--trust", key.verifyingKey().fingerprint());
    }

    public static Instant timeOf(long revision) {
        return GoldenBackup.NOON.plusSeconds(revision);
    }

    /// Adds a put to the next revision.
    public WrittenRepository put(String name, String value) throws IOException {
        ActiveSegment open = begin();
        Live before = live.getOrDefault(name, new Live(revision, 0));
        var now = new Live(before.created(), before.version() + 1);
        live.put(name, now);
        open.event(
                false,
                SnapshotBuilder.keyValue(name, now.created(), revision, now.version(), value, 0));
        return this;
    }

    public WrittenRepository delete(String name) throws IOException {
        live.remove(name);
        ActiveSegment open = begin();
        open.event(true, SnapshotBuilder.keyValue(name, 0, revision, 0, "", 0));
        return this;
    }

    private ActiveSegment begin() throws IOException {
        if (tail == null) {
            tail = ActiveSegment.open(work.resolve("tail"), archived);
        }
        if (!inRevision) {
            tail.begin(++revision);
            inRevision = true;
        }
        return tail;
    }

    /// Ends the revision, and returns its number.
    public long commit() throws IOException {
        if (inRevision) {
            begin().end(timeOf(revision).minusMillis(5), timeOf(revision));
            inRevision = false;
        }
        return revision;
    }

    /// Publishes the revisions since the last segment.
    public void segment() throws IOException, InterruptedException {
        commit();
        if (tail == null) {
            return;
        }
        try (var ended = tail) {
            tail = null;
            var footer =
                    new ActiveSegment.FooterData(
                            new AuthState(false, 1), samples, new WriterId("0a0b0c0d", "ops1"));
            var sealed = ended.finish(work, footer, key);
            log.publish(sealed);
            archived = sealed.end();
            samples.clear();
        }
    }

    /// Publishes a segment, and gives the next one a member's HashKV of the present revision.
    ///
    /// @param error is added to the hash
    public void sample(long compactRevision, int error) throws IOException, InterruptedException {
        segment();
        try (var base = SnapshotFile.open(snapshot)) {
            var hash = (HashKv.Hash) present(base).hashKv(revision, compactRevision);
            samples.add(
                    new HashKvSample(
                            new MemberId(3),
                            revision,
                            compactRevision,
                            hash.value() + error,
                            timeOf(revision)));
        }
    }

    /// Publishes a segment, and a snapshot that is compacted at the present revision.
    public void snapshot() throws IOException, InterruptedException {
        segment();
        try (var base = SnapshotFile.open(snapshot)) {
            snapshot = work.resolve(revision + ".db");
            present(base).compactedAt(revision).writeTo(snapshot);
        }
        GoldenBackup.publish(store, snapshot, timeOf(revision), key);
    }

    private Rebuild present(SnapshotFile base) throws IOException {
        var events =
                new LogEventSource(
                        log, log.catalog(), GoldenBackup.LINEAGE, ScratchDirectory.at(work));
        return Rebuild.from(base).events(events).upTo(revision);
    }

    @Override
    public void close() {
        store.close();
    }
}
