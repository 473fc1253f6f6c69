package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The member list as reported by etcd.
///
/// @param confirmed whether the reporting member served a linearizable read first; membership
///   changes require this
/// @param raftTerm the term at the time of the report
/// @param split a message if another member has its own quorum and a different member list,
///   otherwise empty
public record Membership(
        long clusterId, long raftTerm, boolean confirmed, List<Member> members, String split) {
    private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.:@+-]*");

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

        /// Returns the member's name or ID; see [Membership#label].
        public String label() {
            return Membership.label(name, id.toString());
        }
    }

    /// Returns how messages and commands refer to a member: by its name, or by its ID if it has no
    /// name yet or has chosen one that a shell would interpret.
    public static String label(String name, String id) {
        return PLAIN_NAME.matcher(name).matches() ? name : id;
    }

    public List<Member> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    public Optional<Member> member(MemberId id) {
        return members.stream().filter(member -> member.id().equals(id)).findFirst();
    }
}
