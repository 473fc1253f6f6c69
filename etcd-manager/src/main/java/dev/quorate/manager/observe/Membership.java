package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// The members of the cluster as etcd lists them.
///
/// @param confirmed whether a linearizable read preceded the list on the member that gave it; only
///   then may a change be based on it
/// @param raftTerm the term at that moment
/// @param split that others read through a quorum of their own and tell another list, in words;
///   empty when nobody does
public record Membership(
        long clusterId, long raftTerm, boolean confirmed, List<Member> members, String split) {
    public Membership {
        members = List.copyOf(members);
    }

    /// A list that nobody contradicts.
    public Membership(long clusterId, long raftTerm, boolean confirmed, List<Member> members) {
        this(clusterId, raftTerm, confirmed, members, "");
    }

    /// @param name empty until the member has started once
    public record Member(
            MemberId id,
            String name,
            List<String> peerUrls,
            List<String> clientUrls,
            boolean learner) {
        public Member {
            peerUrls = List.copyOf(peerUrls);
            clientUrls = List.copyOf(clientUrls);
        }

        /// The name, or the id while there is none yet.
        public String label() {
            return name.isEmpty() ? id.toString() : name;
        }
    }

    public List<Member> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    public Optional<Member> member(MemberId id) {
        return members.stream().filter(member -> member.id().equals(id)).findFirst();
    }
}
