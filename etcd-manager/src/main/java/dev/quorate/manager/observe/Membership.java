package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// The member list as reported by etcd.
///
/// @param confirmed whether the reporting member served a linearizable read first; membership
///   changes require this
/// @param raftTerm the term at the time of the report
/// @param split a message if another member has its own quorum and a different member list,
///   otherwise empty
public record Membership(
        long clusterId, long raftTerm, boolean confirmed, List<Member> members, String split) {
    public Membership {
        members = List.copyOf(members);
    }

    /// Creates a member list without a split.
    public Membership(long clusterId, long raftTerm, boolean confirmed, List<Member> members) {
        this(clusterId, raftTerm, confirmed, members, "");
    }

    /// @param name empty until the member's first start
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

        /// Returns the name, or the ID if the member has no name yet.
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
