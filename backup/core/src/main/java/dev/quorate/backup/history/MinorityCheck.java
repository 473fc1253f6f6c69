package dev.quorate.backup.history;

import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.spec.value.Incarnation;

import java.util.Collections;
import java.util.Optional;

/// Finds out whether a few members of an adopted cluster serve as a cluster of their own. An
/// emptied member can bootstrap again, and then even has the IDs of the original.
///
/// @param last `cluster.json`, with the members at the last backup of the real cluster
record MinorityCheck(Optional<ClusterManifest> last, Lineages lineages) {
    /// Returns whether the serving cluster has at most half the known size, or is one removed
    /// member. The owner may replace any number of members.
    ///
    /// @param lineage the lineage that the serving members' cluster ID leads to
    /// @param incarnation from the cluster record
    boolean isMinority(Membership serving, LineageId lineage, Incarnation incarnation) {
        if (last.isEmpty()
                || !sameIncarnation(last.get().lineage(), lineage, incarnation)
                || lineages.abandoned(last.get().lineage())) {
            return false;
        }
        var known = last.get().members();
        long remaining =
                known.stream()
                        .filter(old ->
                                serving.members().stream()
                                        .anyMatch(member ->
                                                member.id().equals(old.id())
                                                        || !Collections.disjoint(
                                                                member.peerUrls(), old.peerUrls())))
                        .count();
        // A cluster with a new ID and only new members is the owner's replacement.
        boolean sameId = last.get().lineage().clusterId().equals(lineage.clusterId());
        boolean small =
                2 * serving.members().size() <= known.size()
                        || (remaining == 0 && serving.members().size() == 1);
        return small && (sameId || remaining > 0);
    }

    /// Returns whether the lineage has the same incarnation as the last recorded one. A restore by
    /// Quorate starts an incarnation, and may leave members out.
    private boolean sameIncarnation(
            LineageId recorded, LineageId lineage, Incarnation incarnation) {
        Incarnation current =
                lineages.manifest(lineage).map(LineageManifest::incarnation).orElse(incarnation);
        return lineages.manifest(recorded)
                .filter(earlier -> earlier.incarnation().equals(current))
                .isPresent();
    }
}
