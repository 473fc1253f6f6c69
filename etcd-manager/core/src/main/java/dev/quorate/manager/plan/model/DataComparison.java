package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/// The result of the last conclusive comparison of the members' HashKV.
///
/// @param differing the members that differ from the majority; all compared members if there is no
///   majority
/// @param majority whether a majority had the same hash
public record DataComparison(
        int format, Instant at, long revision, List<MemberId> differing, boolean majority) {
    public static final int FORMAT = 1;

    /// Returns the members whose data is still in doubt. A removal ends the doubt about a member,
    /// and without a majority, it takes two members to disagree.
    public List<MemberView> inDoubt(ClusterView view) {
        List<MemberView> members =
                differing.stream().flatMap(id -> view.member(id).stream()).toList();
        return majority || members.size() > 1 ? members : List.of();
    }

    /// Describes the mismatch of the members that are [#inDoubt].
    public String describe(ClusterView view) {
        String members =
                inDoubt(view).stream()
                        .map(seen -> seen.member().label())
                        .sorted()
                        .collect(Collectors.joining(", "));
        String message =
                majority
                        ? "the data of %s differs from the other members (HashKV at revision %d)"
                        : "the data of %s differs, and no majority agrees (HashKV at revision %d)";
        return message.formatted(members, revision);
    }
}
