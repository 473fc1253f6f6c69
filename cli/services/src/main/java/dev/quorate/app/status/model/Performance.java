package dev.quorate.app.status.model;

import dev.quorate.Problem;
import dev.quorate.Text;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// The speed and the growth of a cluster, which the daemon derives from the members' own metrics.
///
/// @param quotaBytes the lowest quota of any member
/// @param growth present if the database grows steadily
public record Performance(
        Instant measuredAt,
        List<Measured> members,
        Optional<Long> quotaBytes,
        Optional<Growth> growth) {
    /// The period that a member's figures cover.
    public static final Duration PERIOD = Duration.ofMinutes(5);

    /// One member's median latencies and total counts of the last five minutes.
    ///
    /// @param problem why the member's metrics could not be read
    public record Measured(String name, MemberFigures figures, Optional<Problem> problem) {}

    /// A forecast from the steady growth of the space in use.
    ///
    /// @param urgent whether the quota is close enough for a warning
    /// @param growingPrefix the prefix whose new keys explain most of the growth
    /// @param busiestPrefix the prefix that receives most of the written bytes
    public record Growth(
            long bytesPerDay,
            Instant quotaReachedAt,
            boolean urgent,
            Optional<String> growingPrefix,
            Optional<String> busiestPrefix) {
        /// Returns the rounded time until the quota is reached, such as `about 2 days`.
        public String timeLeft(Instant now) {
            long minutes = Duration.between(now, quotaReachedAt).toMinutes();
            if (minutes < 60) {
                return "less than an hour";
            }
            if (minutes < 36 * 60) {
                return "about " + Text.count(Math.round(minutes / 60.0), "hour");
            }
            return "about " + Text.count(Math.round(minutes / 1440.0), "day");
        }
    }

    public MemberFigures of(String member) {
        return members.stream()
                .filter(each -> each.name().equals(member))
                .map(Measured::figures)
                .findFirst()
                .orElse(MemberFigures.UNKNOWN);
    }

    /// Names the slowest member for each latency, and the members without metrics.
    public String summary() {
        List<String> unread =
                members.stream()
                        .filter(each -> each.problem().isPresent())
                        .map(Measured::name)
                        .toList();
        if (unread.size() == members.size()) {
            return "unknown"
                    + members.stream()
                            .findFirst()
                            .flatMap(Measured::problem)
                            .map(why -> ": " + why)
                            .orElse("");
        }
        String text =
                "disk sync %s, commit %s"
                        .formatted(
                                slowest(MemberFigures::syncSeconds),
                                slowest(MemberFigures::commitSeconds));
        if (members.size() > 1) {
            text += ", peer round trip " + roundTrip();
        }
        return unread.isEmpty() ? text : text + "; unknown for " + String.join(", ", unread);
    }

    /// Describes the slowest round trip to a peer. The nearest peer singles out a member with a
    /// slow link, but hides one slow link between two members.
    private String roundTrip() {
        if (anySlow(MemberFigures::farthestPeerSeconds)
                && !anySlow(MemberFigures::nearestPeerSeconds)) {
            return slowest(MemberFigures::farthestPeerSeconds);
        }
        return slowest(MemberFigures::nearestPeerSeconds);
    }

    private boolean anySlow(Function<MemberFigures, Optional<Double>> roundTrip) {
        return members.stream()
                .flatMap(each -> roundTrip.apply(each.figures()).stream())
                .anyMatch(seconds -> seconds > Slowdown.Figure.ROUND_TRIP.threshold());
    }

    private String slowest(Function<MemberFigures, Optional<Double>> figure) {
        return members.stream()
                .flatMap(each ->
                        figure
                                .apply(each.figures())
                                .map(value -> Map.entry(each.name(), value))
                                .stream())
                .max(Map.Entry.comparingByValue())
                .map(worst ->
                        "%s (%s)"
                                .formatted(MemberFigures.latency(worst.getValue()), worst.getKey()))
                .orElse("unknown");
    }
}
