package dev.quorate.app.restore;

import dev.quorate.backup.kubernetes.KubernetesEncryptionKey;
import dev.quorate.restore.rebuild.AssumedLease;
import dev.quorate.restore.rebuild.ContentSummary;

import java.util.List;

/// Summarizes the restored keyspace; see [ContentSummary].
public record RestoreContents(
        long keys,
        long leases,
        long leasesRecreated,
        long leasesWithDefaultTtl,
        List<AssumedLease> assumedLeases,
        long alarmsDropped,
        List<KubernetesEncryptionKey> encryptionKeys) {
    static RestoreContents of(ContentSummary summary) {
        return new RestoreContents(
                summary.keys(),
                summary.leases(),
                summary.leasesRecreated(),
                summary.leasesWithDefaultTtl(),
                summary.assumedLeases(),
                summary.alarms(),
                summary.encryptionKeys());
    }
}
