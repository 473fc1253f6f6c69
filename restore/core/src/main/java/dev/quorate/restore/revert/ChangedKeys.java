package dev.quorate.restore.revert;

import dev.quorate.ErrorCode;
import dev.quorate.KeyText;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.io.Sha256;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.KeyPlan;
import dev.quorate.restore.keys.KeySpool;
import dev.quorate.restore.keys.WantedKey;

import org.jspecify.annotations.Nullable;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// The keys with a selected change, and the state that each returns to. Changes must arrive in the
/// order of their revisions.
///
/// There may be millions, so only a hash and a few numbers of each key are in memory. Keys and
/// values are in a scratch file, which also gets values that turn out not to be needed.
public final class ChangedKeys implements ChangeCollector {
    /// The heap that a key takes, with room for everything else.
    private static final int HEAP_PER_KEY = 160;

    /// In place of a record number: the key's state is the one before the window.
    private static final int BEFORE_WINDOW = -1;

    private final Map<Key, Key> keys = new HashMap<>();
    private final MessageDigest digest = Sha256.newDigest();

    /// Whether a key returns to the state before its last selected change, instead of its first.
    private final boolean lastChangeCounts;

    private final ChangeSelection selection;
    private final Remedy forObjects;
    private final KeySpool states;
    private boolean laterChangesUnknown;

    /// What the selected changes have done to keys, apart from those that are left alone.
    ///
    /// @param created keys that did not exist before, and remained
    /// @param overwritten keys that existed before and afterward
    /// @param deleted keys that existed only before
    public record Effects(long created, long overwritten, long deleted) {}

    /// Equal to another if their hashes are.
    private static final class Key {
        private final long high;
        private final long low;

        /// The record with the value of the last put that is not selected.
        private int present = BEFORE_WINDOW;

        /// The record with the state to return to.
        private int wanted = BEFORE_WINDOW;

        /// The revision of the last selected change, or 0.
        private long revision;

        private boolean needsSnapshot;
        private boolean created;
        private boolean createdWithLease;
        private boolean deleted;
        private boolean changedLater;

        Key(ByteBuffer hash) {
            this.high = hash.getLong();
            this.low = hash.getLong();
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && high == key.high && low == key.low;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(high);
        }
    }

    public ChangedKeys(
            String cluster,
            ChangeSelection selection,
            RevertWindow window,
            ScratchDirectory scratch)
            throws IOException {
        this.selection = selection;
        // A revert writes a key twice only over another client's write, which must remain.
        this.lastChangeCounts =
                selection.deletionsOnly() || window instanceof RevertWindow.Operation;
        this.forObjects =
                Subcommand.KUBE_REVERT.on(cluster).withAll(window.arguments()).with("--dry-run");
        this.states = new KeySpool(scratch);
    }

    @Override
    public KeyScope keys() {
        return selection.keys();
    }

    @Override
    public boolean selects(KeyEvent change) {
        return selection.selects(change);
    }

    /// Writing the key of a Kubernetes object bypasses validation and admission.
    private void requireNoKubernetesObject(byte[] key, byte[] value) {
        if (BackupKey.isKubernetesObject(key, value)) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "cannot revert %s: it is a Kubernetes object, and writing its key bypasses the API server"
                            .formatted(KeyText.of(key)),
                    forObjects.or(
                            Remedy.check(
                                    "select other keys, or leave out the prefix of Kubernetes with"
                                            + " --exclude")));
        }
    }

    /// Returns the number of keys that fit in the heap.
    public static long keysMax() {
        return Runtime.getRuntime().maxMemory() / HEAP_PER_KEY;
    }

    @Override
    public int size() {
        return keys.size();
    }

    @Override
    public void addSelected(KeyEvent change) throws IOException {
        requireNoKubernetesObject(change.key(), change.value());
        Key key = keys.computeIfAbsent(hash(change.key()), first -> first);
        boolean creation = change.kind() == KeyEvent.Kind.CREATED;
        if (key.revision == 0 || lastChangeCounts) {
            key.created = creation;
            key.wanted = creation ? store(change.key(), null, 0) : key.present;
            key.needsSnapshot = key.wanted == BEFORE_WINDOW;
            key.changedLater = false;
        }
        if (creation && key.created) {
            key.createdWithLease = change.lease() != 0;
        }
        key.revision = change.revision();
        key.deleted = change.kind() == KeyEvent.Kind.DELETED;
    }

    /// A later selected change may return to its value.
    @Override
    public void addOther(KeyEvent change) throws IOException {
        if (!selection.contains(change.key())) {
            return;
        }
        Key key = keys.computeIfAbsent(hash(change.key()), first -> first);
        key.changedLater = key.revision != 0;
        if (change.kind() != KeyEvent.Kind.DELETED) {
            key.present = store(change.key(), change.value(), change.lease());
        }
    }

    @Override
    public void addLater(KeyEvent change) {
        Key key = selection.contains(change.key()) ? keys.get(hash(change.key())) : null;
        if (key != null) {
            key.changedLater = true;
        }
    }

    @Override
    public void addLaterGap() {
        laterChangesUnknown = true;
    }

    /// For a key that exists, etcd tells its last change.
    @Override
    public boolean needsLaterChanges() {
        return keys.keySet().stream().anyMatch(key -> key.deleted && !key.created);
    }

    /// Returns whether a deleted key may have been created and deleted again.
    public boolean mayHaveChangedLater(byte[] name) {
        return laterChangesUnknown || Objects.requireNonNull(keys.get(hash(name))).changedLater;
    }

    @Override
    public boolean needsValuesBefore() {
        return keys.keySet().stream().anyMatch(key -> key.needsSnapshot);
    }

    @Override
    public KeyFilter neededBefore() {
        return name -> {
            Key key = selection.contains(name) ? keys.get(hash(name)) : null;
            return key != null && key.needsSnapshot;
        };
    }

    @Override
    public boolean addValuesBefore(BackupKeys before) throws IOException, InterruptedException {
        before.forEach(stored -> {
            Key key = Objects.requireNonNull(keys.get(hash(stored.key())));
            key.wanted = store(stored.key(), stored.value(), stored.lease());
        });
        return keys.keySet().stream()
                .noneMatch(key -> key.needsSnapshot && key.wanted == BEFORE_WINDOW);
    }

    public Effects effects() {
        long created = 0;
        long overwritten = 0;
        long deleted = 0;
        for (Key key : keys.keySet()) {
            if (key.revision == 0 || key.createdWithLease || (key.created && key.deleted)) {
                continue;
            }
            if (key.created) {
                created++;
            } else if (key.deleted) {
                deleted++;
            } else {
                overwritten++;
            }
        }
        return new Effects(created, overwritten, deleted);
    }

    /// Visits each key with a selected change once.
    public void forEach(KeyPlan.Visitor<WantedKey> visitor)
            throws IOException, InterruptedException {
        states.forEach((number, in) -> {
            byte[] name = KeySpool.readBytes(in).orElseThrow();
            Optional<byte[]> value = KeySpool.readBytes(in);
            long lease = in.readLong();
            Key key = Objects.requireNonNull(keys.get(hash(name)));
            if (key.wanted == number) {
                value.ifPresent(bytes -> requireNoKubernetesObject(name, bytes));
                visitor.visit(
                        new WantedKey(
                                name,
                                value,
                                lease,
                                replaceable(key),
                                lease != 0 || key.createdWithLease));
            }
        });
    }

    private long replaceable(Key key) {
        if (key.changedLater) {
            return WantedKey.NONE;
        }
        if (key.deleted) {
            return laterChangesUnknown ? WantedKey.NONE : 0;
        }
        return key.revision;
    }

    private int store(byte[] name, byte @Nullable [] value, long lease) throws IOException {
        DataOutputStream out = states.append();
        KeySpool.writeBytes(out, name);
        KeySpool.writeBytes(out, value);
        out.writeLong(lease);
        return states.size() - 1;
    }

    private Key hash(byte[] name) {
        return new Key(ByteBuffer.wrap(digest.digest(name)));
    }

    @Override
    public void close() throws IOException {
        states.close();
    }
}
