package dev.quorate.restore.keys;

import dev.quorate.BackgroundTask;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.StagedInputs;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/// The downloaded and verified data for a question about some keys at one point. It has the
/// snapshot, and of the later changes only the selected values. Closing removes the files.
public final class StagedKeys implements AutoCloseable {
    private final StagedInputs inputs;
    private final KeyFilter selected;
    private final BackupKeys keys;

    @FunctionalInterface
    public interface ChangeVisitor {
        void visit(KeyEvent change) throws IOException;
    }

    private StagedKeys(StagedInputs inputs, KeyFilter selected, BackupKeys keys) {
        this.inputs = inputs;
        this.selected = selected;
        this.keys = keys;
    }

    /// Downloads a chain, and compares it with the HashKV samples of its cluster.
    ///
    /// @throws dev.quorate.OperatorException if the data is corrupt, or the cluster contradicts it
    public static StagedKeys fetch(
            RestoreRepository source,
            RestoreChain chain,
            KeyFilter selected,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        StagedInputs inputs = source.forKeys(selected).fetch(chain, scratch, listener);
        try (var comparison =
                new BackgroundTask<>("keys-check", () -> RebuiltSnapshot.compare(inputs))) {
            var keys = BackupKeys.select(inputs.rebuild(), selected);
            var _ = comparison.get();
            return new StagedKeys(inputs, selected, keys);
        } catch (Throwable failed) {
            inputs.close();
            throw failed;
        }
    }

    public BackupKeys keys() {
        return keys;
    }

    /// Returns the keys at the end of another chain, if the downloaded one passes through it.
    public Optional<BackupKeys> keysAt(RestoreChain earlier)
            throws IOException, InterruptedException {
        RestoreChain chain = inputs.chain();
        boolean included =
                earlier.base().equals(chain.base())
                        && earlier.revision() <= chain.revision()
                        && Set.copyOf(chain.segments()).containsAll(earlier.segments());
        if (!included) {
            return Optional.empty();
        }
        return Optional.of(BackupKeys.select(inputs.rebuild().upTo(earlier.revision()), selected));
    }

    /// Returns the revision after which [#forEachPut] lacks no change.
    public long completeAfter() {
        return inputs.chain().base().manifest().compactRevision();
    }

    /// Visits the puts from a revision up to the point, without their times.
    ///
    /// @param wanted some of the selected keys
    public void forEachPut(long from, KeyFilter wanted, ChangeVisitor visitor)
            throws IOException, InterruptedException {
        LineageId lineage = inputs.chain().lineage();
        inputs.rebuild()
                .forEachEntry(
                        from,
                        entry -> {
                            if (!entry.tombstone()
                                    && !entry.bumpMark()
                                    && wanted.contains(entry.key())) {
                                KeyValue pair = KeyValue.decode(entry.encodedKeyValue());
                                visitor.visit(KeyEvent.untimed(lineage, entry.main(), false, pair));
                            }
                        });
    }

    @Override
    public void close() throws IOException {
        inputs.close();
    }
}
