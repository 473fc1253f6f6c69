package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberFailure.Cause;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The externally visible state of a cluster on a [Bench].
///
/// @param seats the member list in slot order; meaningless if no member is serving
/// @param ended the processes that exited, with the cause that Quorate diagnoses
/// @param serving the members that serve linearizable reads
/// @param revision the revision reported by a serving member
public record Look(
        List<Seat> seats,
        Set<Integer> running,
        Map<Integer, Cause> ended,
        Set<Integer> serving,
        long revision) {
    /// An entry in the member list.
    ///
    /// @param started whether the member has published its name
    public record Seat(int place, boolean leads, boolean learner, boolean started) {
        private String told() {
            return Move.name(place)
                    + (leads ? "*" : "")
                    + (learner ? "~" : "")
                    + (started ? "" : "?");
        }
    }

    /// Formats the state as one line. `*` marks the leader, `~` a learner and `?` an unstarted
    /// member.
    public String told() {
        return "members %s; running %s;%s serving %s; revision %s"
                .formatted(
                        serving.isEmpty()
                                ? "unknown"
                                : seats.stream().map(Seat::told).collect(Collectors.joining(" ")),
                        names(running),
                        causes(),
                        names(serving),
                        serving.isEmpty() ? "unknown" : "" + revision);
    }

    private String causes() {
        var text = new StringBuilder();
        new TreeMap<>(ended)
                .forEach((place, cause) ->
                        text.append(" %s exited with %s;".formatted(Move.name(place), cause)));
        return text.toString();
    }

    private static String names(Set<Integer> places) {
        return places.isEmpty()
                ? "none"
                : new TreeSet<>(places).stream().map(Move::name).collect(Collectors.joining(" "));
    }
}
