package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;

/// The member list that one endpoint returned.
///
/// @param clusterId the ID of the responding cluster
/// @param answeredBy the responding member
/// @param raftTerm the Raft term in the response
/// @param confirmed whether a linearizable read on the same member preceded the listing
public record MemberList(
        long clusterId,
        MemberId answeredBy,
        long raftTerm,
        boolean confirmed,
        List<EtcdMember> members) {
    public MemberList {
        members = List.copyOf(members);
    }

    /// @param name empty until the member has started once
    public record EtcdMember(
            MemberId id,
            String name,
            List<String> peerUrls,
            List<String> clientUrls,
            boolean learner) {
        public EtcdMember {
            peerUrls = List.copyOf(peerUrls);
            clientUrls = List.copyOf(clientUrls);
        }
    }
}
