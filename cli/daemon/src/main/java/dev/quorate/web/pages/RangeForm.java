package dev.quorate.web.pages;

import dev.quorate.web.Request;

import java.time.Instant;
import java.util.Optional;

/// The fields for the two times and the prefix of a revert.
///
/// @param problem why the first invalid field is invalid
record RangeForm(TimeField since, TimeField until, String prefix, Optional<String> problem) {
    static final RangeForm EMPTY =
            new RangeForm(TimeField.EMPTY, TimeField.EMPTY, "", Optional.empty());

    static boolean isSubmitted(Request request) {
        return request.query().containsKey("since");
    }

    static RangeForm of(Request request, Instant now) {
        TimeField since = TimeField.parsePast(request.parameter("since").orElse(""), now);
        TimeField until = TimeField.parsePast(request.parameter("until").orElse(""), now);
        String prefix = request.parameter("prefix").orElse("");
        Optional<String> problem = since.problem().or(until::problem);
        if (problem.isEmpty() && prefix.isEmpty()) {
            problem = Optional.of("the prefix is missing: enter one such as /app/");
        }
        return new RangeForm(since, until, prefix, problem);
    }

    /// Returns the form with the minute of a spike, so that only the prefix is left to type.
    static RangeForm around(PlanSubject.Spike spike, Instant now) {
        Instant until = spike.end().isAfter(now) ? now : spike.end();
        return new RangeForm(TimeField.of(spike.at()), TimeField.of(until), "", Optional.empty());
    }

    Optional<PlanSubject.Range> range() {
        if (problem.isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                new PlanSubject.Range(since.at().orElseThrow(), until.at().orElseThrow(), prefix));
    }
}
