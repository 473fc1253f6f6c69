package dev.quorate.restore.verify;

import dev.quorate.KeyText;
import dev.quorate.Problem;
import dev.quorate.ThreadFailure;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.RangeReader;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Reads every key from a restored member and compares its value, revisions, version and lease with
/// the backup.
///
/// The two sides are ordered differently, so it computes the keyspace digests of both, at the same
/// time. Only on a mismatch does it check individual keys, to name a few.
///
/// A random sample of the backup's keys divides the key space into ranges of about one page, which
/// keeps the time linear. The ranges are contiguous and unbounded at both ends, so they include any
/// key that is not in the backup.
///
/// @param revision the revision at which the member serves the restored data
public record KeyVerifier(Rebuild backup, Served served, long revision) {
    private static final int NAMED_MAX = 5;
    private static final int READERS = 3;

    /// The mean size of a range. Each key counts with some overhead, which limits their number.
    private static final int RANGE_BYTES = 1 << 20;

    private static final int KEY_OVERHEAD_BYTES = 512;
    private static final byte[] UNBOUNDED = {};

    /// As the end of a range, etcd reads this key as "no limit".
    private static final byte[] LOWEST = {0};

    /// Reads from the restored member; see [RangeReader#forEach].
    @FunctionalInterface
    public interface Served {
        void forEach(byte[] first, byte[] end, long revision, RangeReader.Visitor visitor)
                throws EtcdException, InterruptedException;
    }

    /// The result of a comparison.
    ///
    /// @param keys the number of keys read
    /// @param problem a summary without key names; empty if all keys match
    /// @param differing the names of a few keys that differ
    public record Comparison(long keys, Optional<Problem> problem, String differing) {}

    public Comparison compare() throws IOException, InterruptedException, EtcdException {
        return compare(_ -> {});
    }

    /// @param visitor also receives each key of the backup, which saves another pass over it
    public Comparison compare(EntryVisitor visitor)
            throws IOException, InterruptedException, EtcdException {
        var wanted = new Sum();
        var found = new Sum();
        ExecutorService readers = Executors.newFixedThreadPool(READERS);
        try {
            List<Future<Sum>> ranges = startReading(readers);
            var terms = new KeyspaceDigest.Terms();
            backup.forEachLive(entry -> {
                wanted.add(terms.of(entry));
                visitor.visit(entry);
            });
            for (Future<Sum> range : ranges) {
                found.add(range.get());
            }
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof EtcdException unanswered) {
                throw unanswered;
            }
            throw ThreadFailure.of(failed);
        } finally {
            readers.shutdownNow();
        }
        if (found.sameAs(wanted)) {
            return new Comparison(found.keys, Optional.empty(), "");
        }
        String problem =
                "keys differ (%d in the cluster, %d in the backup)"
                        .formatted(found.keys, wanted.keys);
        return new Comparison(found.keys, Optional.of(new Problem(problem)), differing());
    }

    private List<Future<Sum>> startReading(ExecutorService readers)
            throws IOException, InterruptedException {
        var bounds = new ArrayList<byte[]>(sampleKeys());
        bounds.addFirst(UNBOUNDED);
        bounds.addLast(UNBOUNDED);
        var ranges = new ArrayList<Future<Sum>>();
        for (int i = 1; i < bounds.size(); i++) {
            byte[] first = bounds.get(i - 1);
            byte[] end = bounds.get(i);
            ranges.add(readers.submit(() -> read(first, end)));
        }
        return ranges;
    }

    /// Samples the whole history, which needs no index. A deleted key only makes a range shorter.
    private NavigableSet<byte[]> sampleKeys() throws IOException, InterruptedException {
        var keys = new TreeSet<byte[]>(Arrays::compareUnsigned);
        var random = new SplittableRandom(revision);
        backup.forEachEntry(
                0,
                entry -> {
                    long bytes = KEY_OVERHEAD_BYTES + entry.dataEnd() - entry.dataOffset();
                    if (random.nextInt(RANGE_BYTES) < bytes) {
                        keys.add(entry.key());
                    }
                });
        return keys.tailSet(LOWEST, /* inclusive= */ false);
    }

    private Sum read(byte[] first, byte[] end) throws EtcdException, InterruptedException {
        var sum = new Sum();
        served.forEach(
                first,
                end,
                revision,
                (bytes, offset, length) -> sum.add(KeyspaceDigest.term(bytes, offset, length)));
        return sum;
    }

    private String differing() throws IOException, InterruptedException {
        var names = new ArrayList<String>();
        var terms = new KeyspaceDigest.Terms();
        backup.forEachLive(entry -> {
            if (names.size() < NAMED_MAX && !isServed(entry.key(), terms.of(entry))) {
                names.add(KeyText.of(entry.key()));
            }
        });
        return names.isEmpty()
                ? "the cluster has keys that are not in the backup"
                : String.join(", ", names);
    }

    private boolean isServed(byte[] key, long term) throws InterruptedException {
        byte[] successor = Arrays.copyOf(key, key.length + 1);
        try {
            return read(key, successor).digest == term;
        } catch (EtcdException unanswered) {
            return false;
        }
    }

    /// Computes the [KeyspaceDigest] of some keys, and counts them.
    private static final class Sum {
        private long digest;
        private long keys;

        void add(long term) {
            keys++;
            digest += term;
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
