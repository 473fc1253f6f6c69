package dev.quorate.restore.keys;

import dev.quorate.ErrorCode;
import dev.quorate.KeyText;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Compares wanted keys with a running cluster, and keeps the action for each in a scratch file.
/// `revert` and `restore keys` both write through a plan and its [KeyWriter].
public final class KeyPlan implements Closeable {
    private static final int CONFLICTS_NAMED = 5;

    private final KeySpool spool;
    private final KeySummary summary;

    /// Receives keys one at a time.
    public interface Visitor<T> {
        void visit(T key) throws IOException, InterruptedException;
    }

    /// Provides each wanted key once.
    public interface Source {
        void forEach(Visitor<WantedKey> visitor) throws IOException, InterruptedException;
    }

    private KeyPlan(KeySpool spool, KeySummary summary) {
        this.spool = spool;
        this.summary = summary;
    }

    /// Changes nothing in the cluster. The caller closes the plan.
    ///
    /// @param scope contains all wanted keys
    /// @param liveValues whether to keep the cluster's values too
    public static KeyPlan compare(
            Source wanted,
            KeyScope scope,
            LiveKeys live,
            boolean liveValues,
            ScratchDirectory scratch)
            throws IOException, InterruptedException {
        var plan = new KeyPlan(new KeySpool(scratch), new KeySummary(scope));
        try {
            var batches = new Batches<WantedKey>(keys -> plan.add(keys, live, liveValues));
            wanted.forEach(key -> batches.add(key, key.key(), key.value()));
            batches.flush();
            return plan;
        } catch (Throwable failed) {
            plan.close();
            throw failed;
        }
    }

    private void add(List<WantedKey> keys, LiveKeys live, boolean liveValues)
            throws IOException, InterruptedException {
        List<Optional<KeyClient.Value>> states =
                live.read(keys.stream().map(WantedKey::key).toList());
        for (int i = 0; i < keys.size(); i++) {
            WantedKey wanted = keys.get(i);
            Optional<KeyClient.Value> state = states.get(i);
            Optional<byte[]> liveValue = state.map(KeyClient.Value::bytes);
            var planned =
                    new PlannedKey(
                            wanted.action(state),
                            wanted.key(),
                            wanted.value(),
                            sizeOf(wanted.value()),
                            WantedKey.revisionOf(state),
                            sizeOf(liveValue),
                            liveValues ? liveValue : Optional.empty());
            summary.add(planned);
            planned.writeTo(spool.append());
        }
    }

    private static int sizeOf(Optional<byte[]> value) {
        return value.map(bytes -> bytes.length).orElse(0);
    }

    public KeySummary summary() {
        return summary;
    }

    /// Visits the keys in the order in which they are written.
    public void forEach(Visitor<PlannedKey> visitor) throws IOException, InterruptedException {
        spool.forEach((_, in) -> visitor.visit(PlannedKey.read(in)));
    }

    /// Refuses conflicts unless the policy accepts them.
    ///
    /// @param problem follows "1 key has" or "2 keys have"
    /// @param command repeats the request, without a policy
    public void requireNoConflicts(OnConflict policy, String problem, Remedy command) {
        long conflicts = summary.counts().conflict();
        if (policy != OnConflict.FAIL || conflicts == 0) {
            return;
        }
        List<String> named =
                summary.first(KeyAction.CONFLICT).stream()
                        .limit(CONFLICTS_NAMED)
                        .map(key -> KeyText.of(key.key()))
                        .toList();
        throw ErrorCode.KEYS_CONFLICT.error(
                "%s %s: %s%s"
                        .formatted(
                                Text.count(conflicts, "key has", "keys have"),
                                problem,
                                String.join(", ", named),
                                conflicts > named.size() ? ", ..." : ""),
                command.with("--on-conflict", "skip")
                        .comment("leaves these keys as they are")
                        .or(
                                command.with("--on-conflict", "overwrite")
                                        .comment("discards their current state")));
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
