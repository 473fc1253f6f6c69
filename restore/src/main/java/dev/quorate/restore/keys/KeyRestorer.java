package dev.quorate.restore.keys;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Held;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;

/// Brings kept keys back into a living cluster, and touches nothing else there. What somebody
/// changes meanwhile is never overwritten: each write is bound to the revision that the key was
/// seen at.
public final class KeyRestorer {
    private static final int CALLS_AT_ONCE = 16;

    /// How many keys, and bytes of values, are held at once.
    private static final int BATCH_KEYS = 256;

    private static final long BATCH_BYTES = 16 << 20;

    private final BackupKeys kept;
    private final Live live;

    /// The cluster that they go back into, as [KeyValueClient] has it.
    interface Live {
        Optional<Held> find(byte[] key) throws EtcdException, InterruptedException;

        boolean putUnlessChanged(byte[] key, byte[] value, long modRevision)
                throws EtcdException, InterruptedException;
    }

    KeyRestorer(BackupKeys kept, Live live) {
        this.kept = kept;
        this.live = live;
    }

    public KeyRestorer(BackupKeys kept, KeyValueClient live) {
        this(
                kept,
                new Live() {
                    @Override
                    public Optional<Held> find(byte[] key)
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

    /// What became of it.
    ///
    /// @param written keys
    /// @param same that needed nothing
    /// @param skipped that are there with another value, which was to stay
    /// @param changed that somebody else changed since the survey, and that stay as they are
    public record Outcome(long written, long same, long skipped, long changed) {
        /// Of a survey after which nothing is written.
        public static Outcome ofNothing(KeyDiff survey, OnConflict policy) {
            return new Outcome(
                    0, survey.same(), policy == OnConflict.SKIP ? survey.different().size() : 0, 0);
        }

        private Outcome plus(Outcome other) {
            return new Outcome(
                    written + other.written,
                    same + other.same,
                    skipped + other.skipped,
                    changed + other.changed);
        }

        private static Outcome of(Fate fate) {
            return new Outcome(
                    fate == Fate.WRITTEN ? 1 : 0,
                    fate == Fate.SAME ? 1 : 0,
                    fate == Fate.SKIPPED ? 1 : 0,
                    fate == Fate.CHANGED ? 1 : 0);
        }
    }

    private enum Fate {
        WRITTEN,
        SAME,
        SKIPPED,
        CHANGED
    }

    /// Looks what is there; changes nothing.
    public KeyDiff survey() throws IOException, InterruptedException, EtcdException {
        var counts = new Counts();
        inBatches(batch -> {
            for (var pair : inParallel(batch, this::find)) {
                counts.add(pair);
            }
        });
        return counts.survey();
    }

    /// Writes.
    ///
    /// @param survey made before, which a person has agreed to
    public Outcome write(KeyDiff survey, OnConflict policy)
            throws IOException, InterruptedException, EtcdException {
        if (policy == OnConflict.FAIL && !survey.different().isEmpty()) {
            throw new IllegalArgumentException("there are conflicts, and the policy is to fail");
        }
        Outcome[] sum = {new Outcome(0, 0, 0, 0)};
        inBatches(batch -> {
            for (var fate : inParallel(batch, key -> write(key, survey, policy))) {
                sum[0] = sum[0].plus(Outcome.of(fate));
            }
        });
        return sum[0];
    }

    private Fate write(Numbered numbered, KeyDiff survey, OnConflict policy)
            throws EtcdException, InterruptedException {
        var key = numbered.key();
        var there = live.find(key.key());
        if (there.isPresent() && Arrays.equals(there.get().value(), key.value())) {
            return Fate.SAME;
        }
        var seen = survey.different().revision(numbered.number());
        if (there.isPresent() && seen.isPresent() && policy == OnConflict.SKIP) {
            return Fate.SKIPPED;
        }
        long expected = seen.orElse(0L);
        boolean changed =
                there.isPresent()
                        ? there.get().modRevision() != expected
                        : survey.present().get(numbered.number());
        if (changed) {
            return Fate.CHANGED;
        }
        return live.putUnlessChanged(key.key(), key.value(), expected)
                ? Fate.WRITTEN
                : Fate.CHANGED;
    }

    /// @param number its place in the order of the kept ones, which is the same each time
    private record Numbered(int number, BackupKey key) {}

    private record Pair(Numbered kept, Optional<Held> there) {}

    private Pair find(Numbered kept) throws EtcdException, InterruptedException {
        return new Pair(kept, live.find(kept.key().key()));
    }

    private static final class Counts {
        private final KeyConflicts different = new KeyConflicts();
        private final BitSet present = new BitSet();
        private long keys;
        private long absent;
        private long same;
        private long leased;
        private long sealed;

        private void add(Pair pair) {
            var kept = pair.kept().key();
            keys++;
            leased += kept.lease() == 0 ? 0 : 1;
            sealed += kept.sealedByKubernetes() ? 1 : 0;
            present.set(pair.kept().number(), pair.there().isPresent());
            if (pair.there().isEmpty()) {
                absent++;
            } else if (Arrays.equals(pair.there().get().value(), kept.value())) {
                same++;
            } else {
                different.add(pair.kept().number(), kept.key(), pair.there().get().modRevision());
            }
        }

        private KeyDiff survey() {
            return new KeyDiff(keys, absent, same, different, leased, sealed, present);
        }
    }

    @FunctionalInterface
    private interface Work {
        void on(List<Numbered> batch) throws EtcdException, InterruptedException;
    }

    private void inBatches(Work work) throws IOException, InterruptedException, EtcdException {
        var batch = new ArrayList<Numbered>();
        int[] number = {0};
        long[] bytes = {0};
        try {
            kept.forEach(key -> {
                batch.add(new Numbered(number[0]++, key));
                bytes[0] += key.value().length;
                if (batch.size() == BATCH_KEYS || bytes[0] >= BATCH_BYTES) {
                    run(work, batch);
                    batch.clear();
                    bytes[0] = 0;
                }
            });
            run(work, batch);
        } catch (Carried carried) {
            throw carried.failure;
        }
    }

    private static void run(Work work, List<Numbered> batch) throws InterruptedException {
        try {
            work.on(batch);
        } catch (EtcdException failed) {
            throw new Carried(failed);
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
                                            throw new Carried(failed);
                                        } catch (InterruptedException interrupted) {
                                            Thread.currentThread().interrupt();
                                            throw new IllegalStateException(interrupted);
                                        }
                                    }))
                    .toList();
        } catch (Carried carried) {
            throw carried.failure;
        } catch (IllegalStateException stopped) {
            if (stopped.getCause() instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            throw stopped;
        }
    }

    /// Through code that knows nothing of etcd.
    private static final class Carried extends RuntimeException {
        private final transient EtcdException failure;

        Carried(EtcdException failure) {
            super(failure);
            this.failure = failure;
        }
    }
}
