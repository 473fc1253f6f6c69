package dev.quorate.manager.apply;

import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.Optional;

/// The fields that all member records of a cluster share.
public record MemberRecordTemplate(String managerUid, String cluster, String clusterUid) {
    MemberRecord record(
            String member,
            Incarnation incarnation,
            Optional<MemberId> id,
            Optional<Long> clusterId,
            MemberRecord.State state,
            Instant now) {
        return new MemberRecord(
                managerUid, cluster, clusterUid, incarnation, member, id, clusterId, state, now);
    }
}
