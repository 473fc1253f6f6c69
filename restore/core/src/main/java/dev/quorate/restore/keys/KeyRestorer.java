package dev.quorate.restore.keys;

import dev.quorate.KeyText;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/// Restores backed-up keys into a running cluster without touching other keys. Concurrent changes
/// are never overwritten: each write is conditional on the revision at which the key was seen.
///
/// A key that had a lease is left out of a prefix. Its lease cannot be restored, so it would never
/// expire, and a lock would stay taken forever. Only a key that is selected by name is written.
public final class KeyRestorer {
    private static final int CALLS_AT_ONCE = 16;

    /// Limits the keys and value bytes held in memory.
    private static final int BATCH_KEYS = 256;

    private static final long BATCH_BYTES = 16 << 20;

    /// Limits the names held in memory.
    private static final int LEFT_OUT_NAMED_MAX = 100_000;

    private final BackupKeys backupKeys;
    private final TargetCluster live;

    /// The operations of [KeyValueClient] that are used on the target cluster.
    interface TargetCluster {
        Optional<Entry> find(byte[] key) throws EtcdException, InterruptedException;

        boolean putUnlessChanged(byte[] key, byte[] value, long modRevision)
                throws EtcdException, InterruptedException;
    }

    KeyRestorer(BackupKeys backupKeys, TargetCluster live) {
        this.backupKeys = backupKeys;
        this.live = live;
    }

    public KeyRestorer(BackupKeys backupKeys, KeyValueClient live) {
        this(
                backupKeys,
                new TargetCluster() {
                    @Override
                    public Optional<Entry> find(byte[] key)
                            throws EtcdException, InterruptedException {
                        return live.find(key);
                    }

                    @Override
                    public boolean putUnlessChanged(byte[] key, byte[] value, long modRevision)
                            throws EtcdException, InterruptedException {
                        return live.putUnlessChanged(key, value, modRevision);
                    }
                });
    }

    /// Counts keys by result.
    ///
    /// @param same keys that already had the backed-up value
    /// @param skipped conflicts that the policy left unchanged
    /// @param changed keys left unchanged because another client changed them after the comparison
    public record Outcome(long written, long same, long skipped, long changed) {
        /// Returns the outcome of a run that writes nothing.
        public static Outcome ofNothing(KeyDiff diff, OnConflict policy) {
            return new Outcome(
                    0, diff.same(), policy == OnConflict.SKIP ? diff.different().size() : 0, 0);
        }

        private Outcome plus(Outcome other) {
            return new Outcome(
                    written + other.written,
                    same + other.same,
                    skipped + other.skipped,
                    changed + other.changed);
        }

        private static Outcome of(KeyResult result) {
            return new Outcome(
                    result == KeyResult.WRITTEN ? 1 : 0,
                    result == KeyResult.SAME ? 1 : 0,
                    result == KeyResult.SKIPPED ? 1 : 0,
                    result == KeyResult.CHANGED ? 1 : 0);
        }
    }

    private enum KeyResult {
        WRITTEN,
        SAME,
        SKIPPED,
        CHANGED
    }

    /// Compares the keys with the cluster without changing anything.
    public KeyDiff diff() throws IOException, InterruptedException, EtcdException {
        var counts = new Counts();
        inBatches(
                counts::leaveOut,
                batch -> {
                    for (var pair : inParallel(batch, this::find)) {
                        counts.add(pair);
                    }
                });
        return counts.diff();
    }

    /// Writes the keys.
    ///
    /// @param diff the comparison that the user confirmed
    public Outcome write(KeyDiff diff, OnConflict policy)
            throws IOException, InterruptedException, EtcdException {
        if (policy == OnConflict.FAIL && !diff.different().isEmpty()) {
            throw new IllegalArgumentException("cannot write conflicting keys with policy FAIL");
        }
        Outcome[] sum = {new Outcome(0, 0, 0, 0)};
        inBatches(
                _ -> {},
                batch -> {
                    for (var result : inParallel(batch, key -> write(key, diff, policy))) {
                        sum[0] = sum[0].plus(Outcome.of(result));
                    }
                });
        return sum[0];
    }

    private KeyResult write(Numbered numbered, KeyDiff diff, OnConflict policy)
            throws EtcdException, InterruptedException {
        var key = numbered.key();
        var current = live.find(key.key());
        if (current.isPresent() && Arrays.equals(current.get().value(), key.value())) {
            return KeyResult.SAME;
        }
        var seen = diff.different().revision(numbered.number());
        if (current.isPresent() && seen.isPresent() && policy == OnConflict.SKIP) {
            return KeyResult.SKIPPED;
        }
        long expected = seen.orElse(0L);
        boolean changed =
                current.isPresent()
                        ? current.get().modRevision() != expected
                        : diff.present().get(numbered.number());
        if (changed) {
            return KeyResult.CHANGED;
        }
        return live.putUnlessChanged(key.key(), key.value(), expected)
                ? KeyResult.WRITTEN
                : KeyResult.CHANGED;
    }

    /// @param number the index in the iteration order, which is stable
    private record Numbered(int number, BackupKey key) {}

    private record Pair(Numbered kept, Optional<Entry> current) {}

    private Pair find(Numbered backupKeys) throws EtcdException, InterruptedException {
        return new Pair(backupKeys, live.find(backupKeys.key().key()));
    }

    private static final class Counts {
        private final KeyConflicts different = new KeyConflicts();
        private final BitSet present = new BitSet();
        private final List<String> leftOut = new ArrayList<>();
        private long keys;
        private long absent;
        private long same;
        private long leased;
        private long encrypted;

        private void leaveOut(BackupKey key) {
            keys++;
            leased++;
            if (leftOut.size() < LEFT_OUT_NAMED_MAX) {
                leftOut.add(KeyText.of(key.key()));
            }
        }

        private void add(Pair pair) {
            var backupKeys = pair.kept().key();
            keys++;
            leased += backupKeys.lease() == 0 ? 0 : 1;
            encrypted += backupKeys.encryptedByKubernetes() ? 1 : 0;
            present.set(pair.kept().number(), pair.current().isPresent());
            if (pair.current().isEmpty()) {
                absent++;
            } else if (Arrays.equals(pair.current().get().value(), backupKeys.value())) {
                same++;
            } else {
                different.add(
                        pair.kept().number(), backupKeys.key(), pair.current().get().modRevision());
            }
        }

        private KeyDiff diff() {
            return new KeyDiff(keys, absent, same, different, leased, leftOut, encrypted, present);
        }
    }

    @FunctionalInterface
    private interface Work {
        void on(List<Numbered> batch) throws EtcdException, InterruptedException;
    }

    private void inBatches(Consumer<BackupKey> leftOut, Work work)
            throws IOException, InterruptedException, EtcdException {
        var batch = new ArrayList<Numbered>();
        int[] number = {0};
        long[] bytes = {0};
        try {
            backupKeys.forEach(key -> {
                if (key.lease() != 0 && backupKeys.scope() instanceof KeyScope.Prefix) {
                    leftOut.accept(key);
                    return;
                }
                batch.add(new Numbered(number[0]++, key));
                bytes[0] += key.value().length;
                if (batch.size() == BATCH_KEYS || bytes[0] >= BATCH_BYTES) {
                    run(work, batch);
                    batch.clear();
                    bytes[0] = 0;
                }
            });
            run(work, batch);
        } catch (UncheckedEtcdException unchecked) {
            throw unchecked.failure;
        }
    }

    private static void run(Work work, List<Numbered> batch) throws InterruptedException {
        try {
            work.on(batch);
        } catch (EtcdException failed) {
            throw new UncheckedEtcdException(failed);
        }
    }

    @FunctionalInterface
    private interface Call<T> {
        T on(Numbered key) throws EtcdException, InterruptedException;
    }

    private static <T> List<T> inParallel(List<Numbered> batch, Call<T> call)
            throws EtcdException, InterruptedException {
        try {
            return batch.stream()
                    .gather(
                            Gatherers.mapConcurrent(
                                    CALLS_AT_ONCE,
                                    key -> {
                                        try {
                                            return call.on(key);
                                        } catch (EtcdException failed) {
                                            throw new UncheckedEtcdException(failed);
                                        } catch (InterruptedException interrupted) {
                                            Thread.currentThread().interrupt();
                                            throw new IllegalStateException(interrupted);
                                        }
                                    }))
                    .toList();
        } catch (UncheckedEtcdException unchecked) {
            throw unchecked.failure;
        } catch (IllegalStateException stopped) {
            if (stopped.getCause() instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            throw stopped;
        }
    }

    /// Carries an [EtcdException] through code that cannot throw it.
    private static final class UncheckedEtcdException extends RuntimeException {
        private final transient EtcdException failure;

        UncheckedEtcdException(EtcdException failure) {
            super(failure);
            this.failure = failure;
        }
    }
}
