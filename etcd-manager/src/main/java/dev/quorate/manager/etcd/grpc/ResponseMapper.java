package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.proto.HashKVResponse;
import dev.quorate.manager.etcd.proto.Member;
import dev.quorate.manager.etcd.proto.MemberListResponse;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// etcd's messages as our records.
final class ResponseMapper {
    private ResponseMapper() {}

    static EndpointProbe.Status status(StatusResponse answer) {
        var leader = answer.getLeader();
        return new EndpointProbe.Status(
                answer.getHeader().getClusterId(),
                new MemberId(answer.getHeader().getMemberId()),
                leader == 0 ? Optional.empty() : Optional.of(new MemberId(leader)),
                answer.getIsLearner(),
                answer.getRaftTerm(),
                answer.getRaftIndex(),
                answer.getRaftAppliedIndex(),
                answer.getHeader().getRevision(),
                answer.getVersion(),
                answer.getStorageVersion(),
                answer.getDbSize(),
                answer.getDbSizeInUse(),
                answer.getErrorsList());
    }

    /// The alarms that concern the member that answered. Its status has them all, from its own
    /// store; the Alarm call would put an entry into the raft log for each look, and fail without a
    /// quorum.
    static List<String> alarms(EndpointProbe.Status status) {
        return Alarm.among(status.errors()).stream()
                .filter(alarm -> alarm.concerns(status.member()))
                .map(Alarm::name)
                .distinct()
                .sorted()
                .toList();
    }

    static MemberList members(MemberListResponse answer, boolean confirmed) {
        return new MemberList(
                answer.getHeader().getClusterId(),
                new MemberId(answer.getHeader().getMemberId()),
                answer.getHeader().getRaftTerm(),
                confirmed,
                answer.getMembersList().stream().map(ResponseMapper::member).toList());
    }

    private static MemberList.EtcdMember member(Member member) {
        return new MemberList.EtcdMember(
                new MemberId(member.getID()),
                member.getName(),
                member.getPeerURLsList(),
                member.getClientURLsList(),
                member.getIsLearner());
    }

    static MemberHash hash(HashKVResponse answer, long revision) {
        return new MemberHash(
                new MemberId(answer.getHeader().getMemberId()),
                revision == 0 ? answer.getHeader().getRevision() : revision,
                answer.getCompactRevision(),
                answer.getHash());
    }
}
