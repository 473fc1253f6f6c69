package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberFailure.Cause;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The externally visible state of a cluster on a [TestCluster].
///
/// @param members the member list in slot order; meaningless if no member is serving
/// @param exited the processes that exited, with the cause that Quorate diagnoses
/// @param serving the members that serve linearizable reads
/// @param revision the revision reported by a serving member
public record ObservedState(
        List<ListedMember> members,
        Set<Integer> running,
        Map<Integer, Cause> exited,
        Set<Integer> serving,
        long revision) {
    /// An entry in the member list.
    ///
    /// @param started whether the member has published its name
    public record ListedMember(int slot, boolean leads, boolean learner, boolean started) {
        private String describe() {
            return ClusterAction.name(slot)
                    + (leads ? "*" : "")
                    + (learner ? "~" : "")
                    + (started ? "" : "?");
        }
    }

    /// Formats the state as one line. `*` marks the leader, `~` a learner and `?` an unstarted
    /// member.
    public String describe() {
        return "members %s; running %s;%s serving %s; revision %s"
                .formatted(
                        serving.isEmpty()
                                ? "unknown"
                                : members.stream()
                                        .map(ListedMember::describe)
                                        .collect(Collectors.joining(" ")),
                        names(running),
                        causes(),
                        names(serving),
                        serving.isEmpty() ? "unknown" : "" + revision);
    }

    private String causes() {
        var text = new StringBuilder();
        new TreeMap<>(exited)
                .forEach((place, cause) ->
                        text.append(
                                " %s exited with %s;".formatted(ClusterAction.name(place), cause)));
        return text.toString();
    }

    private static String names(Set<Integer> places) {
        return places.isEmpty()
                ? "none"
                : new TreeSet<>(places)
                        .stream().map(ClusterAction::name).collect(Collectors.joining(" "));
    }
}
