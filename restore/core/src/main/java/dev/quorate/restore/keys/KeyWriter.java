package dev.quorate.restore.keys;

import dev.quorate.manager.etcd.KeyClient;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Applies a [KeyPlan]. Each write is conditional on the revision that the plan saw, so a change by
/// another client is never overwritten. Keys that fit in one transaction are written in one.
public final class KeyWriter {
    private final LiveKeys live;
    private final OnConflict policy;
    private final Batches<PlannedKey> batches = new Batches<>(this::commit);
    private boolean firstChangeStops;
    private Predicate<byte[]> touched = _ -> false;
    private long written;
    private long changed;

    /// Counts keys by result.
    ///
    /// @param skipped conflicts that the policy left unchanged
    /// @param changed keys left unchanged because another client changed them after the plan
    public record Outcome(long written, long skipped, long changed) {
        /// Returns the outcome of a run that writes nothing.
        public static Outcome ofNothing(KeyPlan plan, OnConflict policy) {
            return new Outcome(
                    0, policy == OnConflict.SKIP ? plan.summary().counts().conflict() : 0, 0);
        }
    }

    public KeyWriter(LiveKeys live, OnConflict policy) {
        this.live = live;
        this.policy = policy;
    }

    /// Writes nothing at all if a key is found to have changed before the first write.
    public KeyWriter stoppingAtFirstChange() {
        firstChangeStops = true;
        return this;
    }

    /// Names missing keys that were created and deleted again since the plan. etcd keeps no
    /// revision of such a key to compare.
    public KeyWriter leavingOut(Predicate<byte[]> touchedSincePlan) {
        touched = touchedSincePlan;
        return this;
    }

    public Outcome write(KeyPlan plan) throws IOException, InterruptedException {
        if (policy == OnConflict.FAIL && plan.summary().counts().conflict() > 0) {
            throw new IllegalArgumentException("cannot write conflicting keys with policy FAIL");
        }
        plan.forEach(key -> {
            if (key.action() == KeyAction.CREATE && touched.test(key.key())) {
                changed++;
            } else if (key.isWritten(policy)) {
                batches.add(key, key.key().length, key.bytes());
            }
        });
        batches.flush();
        return new Outcome(written, Outcome.ofNothing(plan, policy).skipped(), changed);
    }

    private void commit(List<PlannedKey> keys) throws IOException, InterruptedException {
        if (firstChangeStops && written == 0 && changed > 0) {
            return;
        }
        List<KeyClient.Write> writes =
                keys.stream()
                        .map(key -> new KeyClient.Write(key.key(), key.value(), key.liveRevision()))
                        .toList();
        if (live.writeUnlessChanged(writes).isPresent()) {
            written += keys.size();
        } else {
            batches.run(withoutChanged(keys));
        }
    }

    /// etcd does not say which comparison has failed.
    private List<PlannedKey> withoutChanged(List<PlannedKey> keys) throws InterruptedException {
        List<Optional<KeyClient.Value>> states =
                live.read(keys.stream().map(PlannedKey::key).toList());
        var remaining = new ArrayList<PlannedKey>();
        for (int i = 0; i < keys.size(); i++) {
            PlannedKey key = keys.get(i);
            var wanted = new WantedKey(key.key(), key.value(), 0, key.liveRevision(), false);
            KeyAction action =
                    states.get(i).map(wanted::actionFor).orElseGet(wanted::actionIfAbsent);
            if (action == KeyAction.CONFLICT) {
                changed++;
            } else if (action != KeyAction.UNCHANGED) {
                remaining.add(key);
            }
        }
        return remaining;
    }
}
