package dev.quorate.app.activity;

import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.app.status.model.Slowdown.Figure;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Decides from one value per minute when a slowdown begins and ends.
///
/// A slowdown begins when 8 of the last 10 measured minutes are above the threshold, so a stall or
/// one slow sample begins none. It ends after 5 measured minutes in a row that are not. A minute
/// without a value counts neither way, and values expire after 30 minutes.
///
/// Elections are counted over 15 minutes instead, and must fall into 3 different minutes.
final class SlowdownDetector {
    private static final int WINDOW_MINUTES = 10;
    private static final int SLOW_MINUTES = 8;
    private static final int RECOVERY_MINUTES = 5;
    private static final int ELECTION_MINUTES = 3;
    private static final Duration EXPIRY = Duration.ofMinutes(30);

    private final Map<Subject, List<Reading>> readings = new LinkedHashMap<>();
    private final Map<Subject, Slowdown> active = new LinkedHashMap<>();

    /// One figure of a member, of a link or of the cluster.
    record Subject(Figure figure, List<String> members) {}

    private record Reading(Instant at, double value) {}

    /// @param inherited the previous daemon's slowdowns, which last until they are seen to end
    SlowdownDetector(List<Slowdown> inherited) {
        inherited.forEach(each -> active.put(new Subject(each.figure(), each.members()), each));
    }

    /// Adds the values of one minute, and returns the slowdowns that apply.
    List<Slowdown> update(Map<Subject, Double> values, Instant now) {
        readings.values().forEach(all -> all.removeIf(each -> !within(EXPIRY, each.at(), now)));
        readings.values().removeIf(List::isEmpty);
        active.values().removeIf(each -> !within(EXPIRY, each.seenAt(), now));
        values.forEach((subject, value) -> {
            List<Reading> all = readings.computeIfAbsent(subject, _ -> new ArrayList<>());
            all.add(new Reading(now, value));
            if (subject.figure() == Figure.ELECTIONS) {
                evaluateElections(subject, all, now);
            } else {
                evaluateLevel(subject, all, now);
            }
        });
        return List.copyOf(active.values());
    }

    /// Forgets the members that have left the cluster.
    void retain(Set<String> members) {
        readings.keySet().removeIf(subject -> !members.containsAll(subject.members()));
        active.keySet().removeIf(subject -> !members.containsAll(subject.members()));
    }

    private void evaluateLevel(Subject subject, List<Reading> all, Instant now) {
        double threshold = subject.figure().threshold();
        List<Reading> slow = above(threshold, all, WINDOW_MINUTES);
        if (all.getLast().value() > threshold
                && (slow.size() >= SLOW_MINUTES || active.containsKey(subject))) {
            raise(subject, MemberFigures.median(values(slow)), slow.getFirst().at(), now);
        } else if (all.size() >= RECOVERY_MINUTES
                && above(threshold, all, RECOVERY_MINUTES).isEmpty()) {
            active.remove(subject);
        }
    }

    private void evaluateElections(Subject subject, List<Reading> all, Instant now) {
        List<Reading> minutes =
                all.stream()
                        .filter(each ->
                                each.value() > 0
                                        && within(Slowdown.ELECTION_PERIOD, each.at(), now))
                        .toList();
        double count = MemberFigures.sum(values(minutes));
        boolean begins = count > subject.figure().threshold() && minutes.size() >= ELECTION_MINUTES;
        if (begins || (active.containsKey(subject) && count > 1)) {
            raise(subject, count, minutes.getFirst().at(), now);
        } else if (all.size() >= RECOVERY_MINUTES) {
            active.remove(subject);
        }
    }

    private void raise(Subject subject, double value, Instant first, Instant now) {
        Slowdown before = active.get(subject);
        active.put(
                subject,
                new Slowdown(
                        subject.figure(),
                        subject.members(),
                        value,
                        before == null ? first : before.since(),
                        now));
    }

    private static List<Reading> above(double threshold, List<Reading> all, int last) {
        return all.stream()
                .skip(Math.max(0, all.size() - last))
                .filter(each -> each.value() > threshold)
                .toList();
    }

    private static List<Double> values(List<Reading> all) {
        return all.stream().map(Reading::value).toList();
    }

    private static boolean within(Duration period, Instant time, Instant now) {
        return Duration.between(time, now).abs().compareTo(period) < 0;
    }
}
