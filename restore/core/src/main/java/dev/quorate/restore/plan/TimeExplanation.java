package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.restore.plan.TimeSearch.Found;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// Explains which revision a time resolved to.
final class TimeExplanation {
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
        found.jump()
                .ifPresent(jump ->
                        text.add(
                                "The recorded times run backward by at least %s before revision %d. If the clock was wrong at the requested time, so is the selected revision."
                                        .formatted(Text.age(jump.atLeast()), jump.revision())));
        return text;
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
