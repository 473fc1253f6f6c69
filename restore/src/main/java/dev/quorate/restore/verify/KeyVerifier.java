package dev.quorate.restore.verify;

import dev.quorate.KeyText;
import dev.quorate.ThreadFailure;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// Reads every key from a restored cluster and compares its value, revisions, version and lease
/// with the backup.
///
/// The two sides are ordered differently, so it compares keyspace digests. Only on a mismatch does
/// it check individual keys, to name a few.
///
/// A random sample of the backup's keys divides the key space into ranges of about one page, which
/// keeps the time linear. The ranges are contiguous and unbounded at both ends, so they include any
/// key that is not in the backup.
public final class KeyVerifier {
    private static final int NAMED_MAX = 5;

    private static final int READERS = 3;

    /// The mean size of a range. Each key counts with some overhead, which limits their number.
    private static final int RANGE_BYTES = 512 << 10;

    private static final int KEY_OVERHEAD_BYTES = 512;
    private static final byte[] UNBOUNDED = {};

    /// As the end of a range, etcd reads this key as "no limit".
    private static final byte[] LOWEST = {0};

    private final BackupKeys backupKeys;
    private final Served served;
    private final long revision;

    /// The operations of [KeyValueClient] that are used on the restored cluster.
    interface Served {
        Optional<Entry> find(byte[] key) throws EtcdException, InterruptedException;

        void forEach(byte[] first, byte[] end, long revision, Consumer<Entry> consumer)
                throws EtcdException, InterruptedException;
    }

    /// @param revision the revision at which the cluster serves the restored data
    KeyVerifier(BackupKeys backupKeys, Served served, long revision) {
        this.backupKeys = backupKeys;
        this.served = served;
        this.revision = revision;
    }

    public KeyVerifier(BackupKeys backupKeys, KeyValueClient served, long revision) {
        this(
                backupKeys,
                new Served() {
                    @Override
                    public Optional<Entry> find(byte[] key)
                            throws EtcdException, InterruptedException {
                        return served.find(key);
                    }

                    @Override
                    public void forEach(byte[] first, byte[] end, long at, Consumer<Entry> consumer)
                            throws EtcdException, InterruptedException {
                        served.forEach(first, end, at, consumer);
                    }
                },
                revision);
    }

    /// The result of a comparison.
    ///
    /// @param keys the number of keys read
    /// @param problem a summary without key names; empty if all keys match
    /// @param differing the names of a few keys that differ
    public record Comparison(long keys, Optional<String> problem, String differing) {}

    public Comparison compare() throws IOException, InterruptedException, EtcdException {
        return compare(_ -> {});
    }

    /// @param visitor also receives each key of the backup, which saves another pass over it
    public Comparison compare(BackupKeys.Visitor visitor)
            throws IOException, InterruptedException, EtcdException {
        var wanted = new Sum();
        var ends = new ArrayList<byte[]>();
        var random = new SplittableRandom(revision);
        backupKeys.forEach(key -> {
            wanted.add(key);
            visitor.visit(key);
            if (random.nextInt(RANGE_BYTES)
                            < KEY_OVERHEAD_BYTES + key.key().length + key.value().length
                    && !Arrays.equals(key.key(), LOWEST)) {
                ends.add(key.key());
            }
        });
        ends.sort(Arrays::compareUnsigned);
        ends.add(UNBOUNDED);
        var found = read(ends);
        return found.sameAs(wanted)
                ? new Comparison(found.keys, Optional.empty(), "")
                : new Comparison(
                        found.keys,
                        Optional.of(
                                "keys differ (%d in the cluster, %d in the backup)"
                                        .formatted(found.keys, wanted.keys)),
                        differing());
    }

    /// Reads a few ranges at a time, so that etcd and this process do not wait for each other.
    private Sum read(List<byte[]> ends) throws IOException, InterruptedException, EtcdException {
        var readers = Executors.newFixedThreadPool(READERS);
        try {
            var ranges = new ArrayList<Future<Sum>>();
            for (int i = 0; i < ends.size(); i++) {
                var first = i == 0 ? UNBOUNDED : ends.get(i - 1);
                var end = ends.get(i);
                ranges.add(
                        readers.submit(() -> {
                            var sum = new Sum();
                            served.forEach(first, end, revision, held -> sum.add(of(held)));
                            return sum;
                        }));
            }
            var found = new Sum();
            for (var range : ranges) {
                found.add(range.get());
            }
            return found;
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof EtcdException unanswered) {
                throw unanswered;
            }
            throw ThreadFailure.of(failed);
        } finally {
            readers.shutdownNow();
        }
    }

    private static BackupKey of(Entry held) {
        return new BackupKey(
                held.key(),
                held.value(),
                held.createRevision(),
                held.modRevision(),
                held.version(),
                held.lease());
    }

    private String differing() throws IOException, InterruptedException {
        var names = new ArrayList<String>();
        backupKeys.forEach(key -> {
            if (names.size() < NAMED_MAX && !served(key)) {
                names.add(KeyText.of(key.key()));
            }
        });
        return names.isEmpty()
                ? "the cluster has keys that are not in the backup"
                : String.join(", ", names);
    }

    private boolean served(BackupKey key) throws InterruptedException {
        try {
            return served.find(key.key())
                    .filter(held -> Arrays.equals(held.value(), key.value()))
                    .filter(held -> held.modRevision() == key.modRevision())
                    .filter(held -> held.createRevision() == key.createRevision())
                    .filter(held -> held.version() == key.version())
                    .filter(held -> held.lease() == key.lease())
                    .isPresent();
        } catch (EtcdException unanswered) {
            return false;
        }
    }

    /// Computes the [KeyspaceDigest] of some keys, and counts them.
    private static final class Sum {
        private long digest;
        private long keys;

        void add(BackupKey key) {
            keys++;
            digest +=
                    KeyspaceDigest.term(
                            new KeyValue(
                                    key.key(),
                                    key.createRevision(),
                                    key.modRevision(),
                                    key.version(),
                                    key.value(),
                                    key.lease()));
        }

        void add(Sum other) {
            keys += other.keys;
            digest += other.digest;
        }

        boolean sameAs(Sum other) {
            return keys == other.keys && digest == other.digest;
        }
    }
}
