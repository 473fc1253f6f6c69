package dev.quorate.restore.keys;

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
            wanted.forEach(key -> batches.add(key, key.key().length, key.valueBytes()));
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
                            state.map(wanted::actionFor).orElseGet(wanted::actionIfAbsent),
                            wanted.key(),
                            wanted.value(),
                            wanted.valueBytes(),
                            state.map(KeyClient.Value::modRevision).orElse(0L),
                            liveValue.map(bytes -> bytes.length).orElse(0),
                            liveValues ? liveValue : Optional.empty());
            summary.add(planned);
            planned.writeTo(spool.append());
        }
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
        throw OnConflict.refusal(
                Text.count(conflicts, "key has", "keys have") + " " + problem,
                summary.first(KeyAction.CONFLICT).stream()
                        .map(key -> KeyText.of(key.key()))
                        .toList(),
                command);
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
