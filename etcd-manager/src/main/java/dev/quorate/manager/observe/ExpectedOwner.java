package dev.quorate.manager.observe;

import dev.quorate.manager.host.IdentityRecord;

import java.util.List;

/// The manager and cluster that an identity record must name to count as ours.
public record ExpectedOwner(String managerUid, String clusterUid, List<String> superseded) {
    public ExpectedOwner(String managerUid, String clusterUid) {
        this(managerUid, clusterUid, List.of());
    }

    /// Returns whether the record is of a member that an in-place restore has replaced.
    boolean supersedes(IdentityRecord record) {
        return record.managerUid().equals(managerUid)
                && record.clusterUid().equals(clusterUid)
                && superseded.contains(record.incarnation());
    }
}
