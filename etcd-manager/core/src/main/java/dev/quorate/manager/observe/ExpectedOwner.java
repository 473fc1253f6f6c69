package dev.quorate.manager.observe;

import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.value.Incarnation;

/// The manager, cluster and incarnation that a member record must name to count as ours.
public record ExpectedOwner(String managerUid, String clusterUid, Incarnation incarnation) {
    /// Returns whether the record is of this cluster, in any incarnation.
    public boolean owns(MemberRecord record) {
        return record.managerUid().equals(managerUid) && record.clusterUid().equals(clusterUid);
    }

    /// Returns whether the record is of an earlier or a later incarnation of this cluster.
    boolean ownsAsOther(MemberRecord record) {
        return owns(record) && !record.incarnation().equals(incarnation);
    }
}
