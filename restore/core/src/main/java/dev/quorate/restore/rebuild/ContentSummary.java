package dev.quorate.restore.rebuild;

import dev.quorate.KeyText;
import dev.quorate.backup.kubernetes.KubernetesEncryptionKey;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Summarizes the contents of the keyspace to be restored.
///
/// @param keys the number of keys at the revision
/// @param encryptionKeys the keys that Kubernetes needs to decrypt its values
/// @param leases the number of leases with attached keys
/// @param leasesRecreated those leases that are missing from the snapshot and are re-created
/// @param leasesWithDefaultTtl those re-created leases whose TTL is unknown
/// @param assumedLeases up to 1,000 of those, the ones with the fewest keys first, because a lock
///   has one
/// @param alarms the number of alarms that are dropped
public record ContentSummary(
        long keys,
        List<KubernetesEncryptionKey> encryptionKeys,
        long leases,
        long leasesRecreated,
        long leasesWithDefaultTtl,
        List<AssumedLease> assumedLeases,
        long alarms) {
    private static final int LEASES_MAX = 1000;
    private static final int KEYS_MAX = 10;

    public ContentSummary {
        assumedLeases = List.copyOf(assumedLeases);
        encryptionKeys = List.copyOf(encryptionKeys);
    }

    /// Reads every key to build the summary.
    public static ContentSummary of(StagedInputs inputs) throws IOException, InterruptedException {
        var counter = new Counter(inputs);
        inputs.rebuild().forEachLive(counter);
        return counter.summary();
    }

    /// Builds the summary from the live keys.
    static final class Counter implements EntryVisitor {
        private final StagedInputs inputs;
        private final ArchivedLeases archived;
        private final Set<Long> inSnapshot = new HashSet<>();
        private final Set<KubernetesEncryptionKey> encryptionKeys = new TreeSet<>();
        private final Set<Long> leases = new HashSet<>();
        private final Map<Long, AttachedKeys> assumed = new HashMap<>();
        private long keys;

        private static final class AttachedKeys {
            private final List<String> first = new ArrayList<>();
            private long count;
        }

        Counter(StagedInputs inputs) throws IOException, InterruptedException {
            this.inputs = inputs;
            this.archived = inputs.leases();
            inputs.base().forEachLease(lease -> inSnapshot.add(lease.id()));
        }

        @Override
        public void visit(Entry entry) throws IOException {
            keys++;
            KubernetesEncryptionKey.of(entry.valueStart(KubernetesEncryptionKey.PREFIX_BYTES_MAX))
                    .ifPresent(encryptionKeys::add);
            long lease = entry.lease();
            if (lease == 0) {
                return;
            }
            leases.add(lease);
            if (!inSnapshot.contains(lease) && archived.grantedSeconds(lease).isEmpty()) {
                AttachedKeys attached = assumed.computeIfAbsent(lease, _ -> new AttachedKeys());
                attached.count++;
                if (attached.first.size() < KEYS_MAX) {
                    attached.first.add(KeyText.of(entry.key()));
                }
            }
        }

        ContentSummary summary() throws IOException {
            var named = new ArrayList<AssumedLease>();
            assumed.forEach((id, attached) ->
                    named.add(
                            new AssumedLease(
                                    Long.toString(id, 16), attached.first, attached.count)));
            named.sort(
                    Comparator.comparingLong(AssumedLease::keyCount)
                            .thenComparing(AssumedLease::id));
            return new ContentSummary(
                    keys,
                    List.copyOf(encryptionKeys),
                    leases.size(),
                    leases.stream().filter(lease -> !inSnapshot.contains(lease)).count(),
                    named.size(),
                    named.subList(0, Math.min(named.size(), LEASES_MAX)),
                    inputs.base().state().alarms().size());
        }
    }
}
