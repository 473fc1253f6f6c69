package dev.quorate.restore;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import java.util.ArrayList;
import java.util.List;

/// Describes what a restore will do, before anything is changed.
public record RestorePlan(RestorePoint point, RebuildOptions options) {
    /// Returns the manifest of the backup that the restore starts from.
    public Manifest base() {
        return point.chain().base().manifest();
    }

    /// Returns the etcd version that the restored data is built for.
    public EtcdVersion version() {
        return options.version();
    }

    /// Returns this plan for members that run a version. An in-place restore may have to work while
    /// the cluster is down, so it takes the backup's version if the members cannot read the backup.
    public RestorePlan inPlaceOf(EtcdVersion running) {
        EtcdVersion backup = backupVersion(point);
        return forVersion(running.canStartOnDataFrom(backup) ? running : backup.runnable());
    }

    public RestorePlan forVersion(EtcdVersion version) {
        return new RestorePlan(
                point, new RebuildOptions(options.bump(), options.historyKept(), version));
    }

    /// Returns the etcd version that wrote the backup of a point.
    public static EtcdVersion backupVersion(RestorePoint point) {
        String reported = point.chain().base().manifest().etcdVersion();
        if (point.lineage().imported()) {
            return EtcdVersion.ofLine(reported);
        }
        return EtcdVersion.reported(reported).orElseGet(() -> EtcdVersion.parse(reported));
    }

    /// Returns the notes to show before any restore.
    ///
    /// @param hasLeases whether the restored data has, or may have, leases
    public List<PlanNote> notes(boolean hasLeases) {
        var notes = new ArrayList<>(PlanNote.ofAll(point.warnings()));
        notes.addAll(PlanNote.ofAll(point.users().notes()));
        // Without an identity, the plan's contents or the restore's error ask for one.
        base().encryption()
                .ifPresent(seal ->
                        notes.add(
                                PlanNote.routine(
                                        "The backup is encrypted for %s. Restoring it requires --recovery-kit FILE or --identity FILE."
                                                .formatted(String.join(", ", seal.recipients())))));
        notes.add(
                switch (options.bump()) {
                    case RevisionBump.To(var served) ->
                            PlanNote.routine(
                                    "The revision is bumped to %d and older revisions are marked compacted, so watchers relist."
                                            .formatted(served));
                    case RevisionBump.None(var reason) ->
                            PlanNote.of("Revisions are not bumped " + reason + ".");
                });
        notes.add(
                PlanNote.routine(
                        options.historyKept()
                                ? "History is preserved: older revisions stay readable, and etcd"
                                        + " starts more slowly."
                                : "History is dropped: only the restored revision is readable."));
        notes.add(new PlanNote("Lease TTLs restart. Unknown TTLs default to 1h.", !hasLeases));
        return notes;
    }

    /// Returns the additional warnings for a restore into a new cluster.
    ///
    /// @param newCas whether the cluster gets new CAs
    public List<String> clusterWarnings(boolean newCas) {
        var warnings = new ArrayList<String>();
        if (newCas) {
            warnings.add(
                    "The cluster gets new CAs, which are self-signed unless you pass --ca-dir:"
                            + " clients need the new CA certificate and a new client certificate.");
        } else {
            warnings.add(
                    "Clusters that share a CA accept each other's clients, including root. Give"
                            + " --ca-dir the source's CAs only if this cluster replaces it.");
        }
        return warnings;
    }
}
