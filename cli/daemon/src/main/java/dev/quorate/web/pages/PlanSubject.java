package dev.quorate.web.pages;

import dev.quorate.Remedy;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.activity.PlanCommands;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.web.Request;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// The part of the timeline that the recovery page shows a plan for. It is part of the URL, with
/// absolute times, so that neither a refresh nor a zoom moves it.
sealed interface PlanSubject {
    /// Returns nothing if the request selects nothing, or if a typed value is invalid.
    static Optional<PlanSubject> of(Request request, Instant now) {
        if (RangeForm.isSubmitted(request)) {
            return RangeForm.of(request, now).range().map(PlanSubject.class::cast);
        }
        Optional<Instant> at = TimeField.of(request, now).at();
        Optional<SpikeKind> kind = SpikeKind.of(request);
        if (at.isPresent() && kind.isPresent()) {
            return Optional.of(new Spike(kind.get(), at.get()));
        }
        return at.map(Point::new);
    }

    /// Returns the time that the cursor marks, and that a zoom centers on.
    Instant at();

    String title();

    /// Returns the query parameters that [#of] reads.
    String query();

    RestoreAdvice plan(ActivityService activity, String cluster)
            throws IOException, InterruptedException;

    /// Returns the command that answers the same question outside the daemon.
    Remedy command(String cluster, Instant now);

    /// A point in time to restore.
    record Point(Instant at) implements PlanSubject {
        @Override
        public String title() {
            return "Restore plan for " + TimeRange.second(at) + " UTC";
        }

        @Override
        public String query() {
            return "at=" + at;
        }

        @Override
        public RestoreAdvice plan(ActivityService activity, String cluster)
                throws IOException, InterruptedException {
            return activity.planAt(cluster, at);
        }

        @Override
        public Remedy command(String cluster, Instant now) {
            return PlanCommands.at(cluster, at);
        }
    }

    /// The spike in the minute that begins at a time.
    record Spike(SpikeKind kind, Instant at) implements PlanSubject {
        Instant end() {
            return at.plus(Duration.ofMinutes(1));
        }

        @Override
        public String title() {
            return "Undo the %s at %s UTC".formatted(kind.text(), TimeRange.minute(at));
        }

        @Override
        public String query() {
            return "at=%s&spike=%s".formatted(at, kind.text());
        }

        @Override
        public RestoreAdvice plan(ActivityService activity, String cluster)
                throws IOException, InterruptedException {
            return switch (kind) {
                case DELETES -> activity.planBeforeDeletions(cluster, at, end());
                case PUTS -> activity.planBeforePuts(cluster, at, end());
            };
        }

        @Override
        public Remedy command(String cluster, Instant now) {
            return switch (kind) {
                case DELETES -> PlanCommands.deletions(cluster, at, end());
                case PUTS -> PlanCommands.changes(cluster, at, end(), "", now);
            };
        }
    }

    /// The changes under a prefix between two times.
    record Range(Instant since, Instant until, String prefix) implements PlanSubject {
        @Override
        public Instant at() {
            return since;
        }

        @Override
        public String title() {
            return "Revert the changes from %s to %s UTC"
                    .formatted(TimeRange.second(since), TimeRange.second(until));
        }

        @Override
        public String query() {
            return "since=%s&until=%s&prefix=%s"
                    .formatted(since, until, URLEncoder.encode(prefix, StandardCharsets.UTF_8));
        }

        @Override
        public RestoreAdvice plan(ActivityService activity, String cluster)
                throws IOException, InterruptedException {
            return activity.planRevert(cluster, since, until, prefix);
        }

        @Override
        public Remedy command(String cluster, Instant now) {
            return PlanCommands.changes(cluster, since, until, prefix, now);
        }
    }
}
