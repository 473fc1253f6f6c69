package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.restore.plan.TimeSearch.Found;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// Explains which revision a time resolved to, and how certain that is.
final class TimeExplanation {
    /// A running archiver knows the time of a change to about a second.
    private static final Duration USUAL_DOUBT_MAX = Duration.ofSeconds(10);

    private TimeExplanation() {}

    static List<String> of(Instant time, Found found) {
        var text = new ArrayList<String>();
        text.add(
                "%s resolves to revision %d%s."
                        .formatted(
                                shown(time),
                                found.revision(),
                                found.last()
                                        .map(last -> ", committed " + between(last))
                                        .orElse("")));
        found.next()
                .ifPresent(next ->
                        text.add(
                                "The next change, revision %d, was committed %s."
                                        .formatted(next.revision(), between(next))));
        if (found.possible() > 0) {
            text.add(
                    "%s may also have been committed by then, but only a later time is recorded."
                            .formatted(Text.count(found.possible(), "later revision")));
        }
        text.addAll(doubts(found));
        return text;
    }

    /// Returns the reasons why the cluster may have been at another revision.
    private static List<String> doubts(Found found) {
        var doubts = new ArrayList<String>();
        boolean vague =
                found.next()
                        .filter(next ->
                                next.notBefore().plus(USUAL_DOUBT_MAX).isBefore(next.notAfter()))
                        .isPresent();
        if (vague && found.possible() > 0) {
            long last = found.revision() + found.possible();
            doubts.add(
                    "The cluster may have been at any revision from %d to %d, because the archiver was behind or its clock had jumped. For the last, use --to-revision %s@%d."
                            .formatted(found.revision(), last, found.lineage(), last));
        }
        found.jump()
                .ifPresent(jump ->
                        doubts.add(
                                "The recorded times run backward by at least %s before revision %d. If the clock was wrong at the requested time, so is the selected revision."
                                        .formatted(Text.age(jump.atLeast()), jump.revision())));
        return doubts;
    }

    static String between(RevisionTime moment) {
        if (moment.notBefore().isAfter(moment.notAfter())) {
            return "at %s (%s before the clock was set back)"
                    .formatted(shown(moment.notAfter()), shown(moment.notBefore()));
        }
        return "between %s and %s".formatted(shown(moment.notBefore()), shown(moment.notAfter()));
    }

    private static Instant shown(Instant time) {
        return time.truncatedTo(ChronoUnit.MILLIS);
    }
}
