package dev.quorate.restore.rebuild;

import dev.quorate.backup.snapshot.SnapshotState.Alarm;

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
        var encryptionKeys = new TreeSet<KubernetesEncryptionKey>();
        Set<Long> leases = new HashSet<>();
        long[] keys = {0};
        inputs.rebuild()
                .forEachLive(entry -> {
                    keys[0]++;
                    KubernetesEncryptionKey.of(entry.value()).ifPresent(encryptionKeys::add);
                    if (entry.lease() != 0) {
                        leases.add(entry.lease());
                    }
                });
        var made = new HashSet<>(leases);
        inputs.base().forEachLease(lease -> made.remove(lease.id()));
        var ttls = inputs.leases();
        List<Alarm> alarms = inputs.base().state().alarms();
        return new ContentSummary(
                keys[0],
                List.copyOf(encryptionKeys),
                leases.size(),
                made.size(),
                made.stream().filter(lease -> ttls.grantedSeconds(lease).isEmpty()).count(),
                alarms.size());
    }
}
