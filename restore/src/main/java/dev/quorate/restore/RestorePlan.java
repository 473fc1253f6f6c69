package dev.quorate.restore;

import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import java.util.ArrayList;
import java.util.List;

/// Describes what a restore will do, before anything is changed.
public record RestorePlan(RestorePoint choice, RebuildOptions shape) {
    /// Returns the warnings to show before any restore.
    public List<String> caveats() {
        var caveats = new ArrayList<>(choice.caveats());
        choice.route()
                .base()
                .manifest()
                .seal()
                .ifPresent(seal ->
                        caveats.add(
                                "The backup is encrypted for %s. Restoring it requires --identity FILE."
                                        .formatted(String.join(", ", seal.recipients()))));
        switch (shape.bump()) {
            case RevisionBump.To(var served) ->
                    caveats.add(
                            "The revision is bumped to %d and older revisions are marked compacted, so watchers relist."
                                    .formatted(served));
            case RevisionBump.None(var reason) ->
                    caveats.add("Revisions are not bumped " + reason + ".");
        }
        caveats.add(
                shape.historyKept()
                        ? "History is preserved: older revisions stay readable, and etcd starts"
                                + " more slowly."
                        : "History is dropped: only the restored revision is readable.");
        caveats.add("Lease TTLs restart. Unknown TTLs default to 1h.");
        return caveats;
    }

    /// Returns the additional warnings for a restore into a new cluster.
    ///
    /// @param ownAuthorities whether the cluster gets new CAs
    public List<String> clusterCaveats(boolean ownAuthorities) {
        var caveats = new ArrayList<String>();
        if (ownAuthorities) {
            caveats.add(
                    "The cluster gets new CAs: clients need the new CA certificate and a new client"
                            + " certificate.");
        }
        if (choice.route().base().manifest().auth().enabled()) {
            caveats.add(
                    "Verification requires user quorate with role root in the backup. Client"
                            + " passwords are unchanged.");
        }
        return caveats;
    }
}
