package dev.quorate.restore.rebuild;

import dev.quorate.backup.snapshot.SnapshotState.Alarm;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Summarizes the contents of the keyspace to be restored.
///
/// @param keys the number of keys at the revision
/// @param encryptionKeys the keys that Kubernetes needs to decrypt its values
/// @param leases the number of leases with attached keys
/// @param leasesRecreated those leases that are missing from the snapshot and are re-created
/// @param leasesWithDefaultTtl those re-created leases whose TTL is unknown
/// @param alarms the number of alarms that are dropped
public record ContentSummary(
        long keys,
        List<KubernetesEncryptionKey> encryptionKeys,
        long leases,
        long leasesRecreated,
        long leasesWithDefaultTtl,
        long alarms) {
    public ContentSummary {
        encryptionKeys = List.copyOf(encryptionKeys);
    }

    /// Reads every key to build the summary.
    public static ContentSummary of(StagedInputs inputs) throws IOException, InterruptedException {
        var counter = new Counter();
        inputs.rebuild().forEachLive(counter);
        return counter.summary(inputs);
    }

    /// Builds the summary from the live keys.
    static final class Counter implements EntryVisitor {
        private final Set<KubernetesEncryptionKey> encryptionKeys = new TreeSet<>();
        private final Set<Long> leases = new HashSet<>();
        private long keys;

        @Override
        public void visit(Entry entry) throws IOException {
            keys++;
            KubernetesEncryptionKey.of(entry.valueStart(KubernetesEncryptionKey.PREFIX_BYTES_MAX))
                    .ifPresent(encryptionKeys::add);
            if (entry.lease() != 0) {
                leases.add(entry.lease());
            }
        }

        ContentSummary summary(StagedInputs inputs) throws IOException {
            var made = new HashSet<>(leases);
            inputs.base().forEachLease(lease -> made.remove(lease.id()));
            var ttls = inputs.leases();
            List<Alarm> alarms = inputs.base().state().alarms();
            return new ContentSummary(
                    keys,
                    List.copyOf(encryptionKeys),
                    leases.size(),
                    made.size(),
                    made.stream().filter(lease -> ttls.grantedSeconds(lease).isEmpty()).count(),
                    alarms.size());
        }
    }
}
