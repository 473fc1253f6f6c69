package dev.quorate.app.restore;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.util.List;

/// A resolved target of a question about keys. Every reader of the keys at a point gets them here:
/// `restore keys`, the `kube` commands and both reverts.
///
/// Resolving and fetching can need the same objects, so callers do both within
/// [TrustedHistory#reuseDownloads].
public final class KeyPoint {
    private final TargetResolver resolver;
    private final RestorePoint point;

    private KeyPoint(TargetResolver resolver, RestorePoint point) {
        this.resolver = resolver;
        this.point = point;
    }

    /// Resolves a target, and reports what a plan would show.
    ///
    /// @param decoder reads the Kubernetes object that the target may name
    public static KeyPoint resolve(
            TrustedHistory history,
            RestoreTarget target,
            ObjectDecoder decoder,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var resolver = TargetResolver.forKeys(history, target, progress);
        return new KeyPoint(resolver, resolver.pointForKeys(decoder, progress));
    }

    public RestorePoint point() {
        return point;
    }

    /// Downloads and verifies the selected keys. The caller closes the result.
    public StagedKeys fetch(KeyFilter selected, ProgressListener progress)
            throws IOException, InterruptedException {
        return fetch(point.chain(), selected, progress);
    }

    /// Like [#fetch], without the archived changes that lead from the snapshot to the point.
    public StagedKeys fetchSnapshot(KeyFilter selected, ProgressListener progress)
            throws IOException, InterruptedException {
        Backup base = point.chain().base();
        long revision = Math.min(point.revision(), base.manifest().revision());
        return fetch(new RestoreChain(base, revision, List.of()), selected, progress);
    }

    private StagedKeys fetch(RestoreChain chain, KeyFilter selected, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            return StagedKeys.fetch(
                    resolver.repository(), chain, selected, resolver.history().scratch(), transfer);
        }
    }
}
