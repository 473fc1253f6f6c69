package dev.quorate.app.activity;

import dev.quorate.Text;
import dev.quorate.app.status.Unobserved;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// An [Incident] in a cluster's history, derived from the periods of its conditions.
///
/// A condition belongs to the incident that explained it when it began. A later outage would
/// explain a missed RPO too, but does not take it from the failure of the store that has caused it.
/// A member that fails after the others have recovered begins an incident of its own.
///
/// @param endedAt the first check that showed all conditions gone; empty until then
/// @param observedSeconds the time from the start to the end or to now, less the unobserved times
/// @param unobserved the times within the incident in which no daemon checked it
/// @param severity that of the most severe condition
/// @param reason that of the most severe condition
/// @param cause each failed member, and the faults at the time of the most severe condition, as
///   they were first reported
public record IncidentPeriod(
        Instant startedAt,
        Optional<Instant> endedAt,
        long observedSeconds,
        List<Unobserved> unobserved,
        Condition.Severity severity,
        String reason,
        String cause) {
    /// Conditions that are this close count as simultaneous. The daemon may notice an effect before
    /// its cause, and one condition may end a few checks before the next one begins.
    private static final Duration TOLERANCE = Duration.ofSeconds(30);

    /// Of the conditions of one check, a failed member comes first, because it may begin an
    /// incident that the others belong to.
    private static final Comparator<Finding> OLDEST_FIRST =
            Comparator.comparing((Finding each) -> each.period.from())
                    .thenComparing(each -> !each.is(Reason.MEMBER_UNHEALTHY));

    private static final Comparator<Finding> WORST_FIRST =
            Comparator.comparing((Finding each) -> each.period.severity())
                    .reversed()
                    .thenComparing(each -> each.period.from())
                    .thenComparing(each -> each.condition.reason());

    private record Finding(ConditionPeriod period, Condition condition) {
        boolean is(Reason reason) {
            return condition.reason() == reason;
        }
    }

    /// Returns how long the incident lasted, such as `17s`, `at least 17s (4m unknown)` or
    /// `ongoing`.
    public String durationText() {
        Duration unknown = Unobserved.within(unobserved, startedAt, Instant.MAX);
        String lasted = durationText(Duration.ofSeconds(observedSeconds), unknown);
        if (endedAt.isPresent()) {
            return lasted;
        }
        return unknown.toSeconds() == 0 ? "ongoing" : lasted + ", no end seen";
    }

    /// Describes a duration of which a part may not have been observed.
    public static String durationText(Duration observed, Duration unknown) {
        if (unknown.toSeconds() == 0) {
            return Text.age(observed);
        }
        return "at least %s (%s unknown)".formatted(Text.age(observed), Text.age(unknown));
    }

    /// Groups periods into incidents, in the order of their start.
    ///
    /// @param archives whether the cluster has an archive
    static List<IncidentPeriod> of(List<ConditionPeriod> periods, boolean archives, Instant now) {
        var incidents = new ArrayList<>(containing(_ -> true, periods, archives, now));
        for (ConditionPeriod period : periods) {
            if (period.condition().isEmpty()) {
                incidents.add(of(List.of(period), period.end(), period, period.message(), now));
            }
        }
        incidents.sort(Comparator.comparing(IncidentPeriod::startedAt));
        return incidents;
    }

    /// Returns the incidents that have a certain condition, in the order of their start.
    public static List<IncidentPeriod> containing(
            Predicate<Condition> wanted,
            List<ConditionPeriod> periods,
            boolean archives,
            Instant now) {
        var findings = new ArrayList<Finding>();
        for (ConditionPeriod period : periods) {
            period.condition().ifPresent(condition -> findings.add(new Finding(period, condition)));
        }
        findings.sort(OLDEST_FIRST);
        return group(findings, archives).stream()
                .filter(group -> group.findings.stream().map(Finding::condition).anyMatch(wanted))
                .map(group -> group.incident(now))
                .toList();
    }

    private static IncidentPeriod of(
            List<ConditionPeriod> periods,
            Instant end,
            ConditionPeriod worst,
            String cause,
            Instant now) {
        Instant start = periods.getFirst().from();
        Optional<Instant> endedAt = end.equals(Instant.MAX) ? Optional.empty() : Optional.of(end);
        Instant until = endedAt.orElse(now);
        List<Unobserved> unobserved =
                Unobserved.union(
                        periods.stream()
                                .flatMap(each -> each.unobserved().stream())
                                .filter(each -> each.from().isBefore(until))
                                .toList());
        Duration observed =
                Duration.between(start, until).minus(Unobserved.within(unobserved, start, until));
        return new IncidentPeriod(
                start,
                endedAt,
                Math.max(0, observed.toSeconds()),
                unobserved,
                worst.severity(),
                worst.reason(),
                cause);
    }

    private static List<Group> group(List<Finding> findings, boolean archives) {
        var groups = new ArrayList<Group>();
        var latest = new HashMap<Incident.Key, Group>();
        var simultaneous = new ArrayList<Finding>();
        int next = 0;
        for (Finding finding : findings) {
            Instant earliest = finding.period.from().minus(TOLERANCE);
            Instant last = finding.period.from().plus(TOLERANCE);
            while (next < findings.size() && !findings.get(next).period.from().isAfter(last)) {
                simultaneous.add(findings.get(next++));
            }
            simultaneous.removeIf(each -> each.period.end().isBefore(earliest));

            List<Condition> conditions = simultaneous.stream().map(Finding::condition).toList();
            var key = Incident.Key.of(finding.condition, conditions, archives);
            Group group = latest.get(key);
            if (group == null || group.end.isBefore(earliest) || group.isFollowedBy(finding)) {
                group = new Group(key.root());
                groups.add(group);
                latest.put(key, group);
            }
            group.add(finding);
        }
        return groups;
    }

    /// The findings of one incident, in the order of their start.
    private static final class Group {
        private final Reason root;
        private final List<Finding> findings = new ArrayList<>();
        private Instant end = Instant.MIN;

        Group(Reason root) {
            this.root = root;
        }

        void add(Finding finding) {
            // The lack of tolerance has no end of its own, and may pass on to the next incident.
            boolean counts = findings.isEmpty() || !finding.is(Reason.NO_FAILURE_TOLERANCE);
            if (counts && finding.period.end().isAfter(end)) {
                end = finding.period.end();
            }
            findings.add(finding);
        }

        /// Returns whether another member has failed, after the members of this incident had
        /// recovered.
        boolean isFollowedBy(Finding next) {
            return next.is(Reason.MEMBER_UNHEALTHY)
                    && findings.stream().anyMatch(each -> each.is(Reason.MEMBER_UNHEALTHY))
                    && findings.stream().noneMatch(each -> extendsTo(each, next));
        }

        private static boolean extendsTo(Finding earlier, Finding failure) {
            Instant end = earlier.period.end();
            Instant start = failure.period.from();
            // Members that return from an outage show conditions that it has hidden.
            if (earlier.condition.isSameFinding(failure.condition)
                    || earlier.condition.type() == Condition.Type.AVAILABILITY) {
                return !end.isBefore(start.minus(TOLERANCE));
            }
            return end.isAfter(start)
                    && (earlier.is(Reason.MEMBER_UNHEALTHY) || earlier.is(Reason.MEMBERS_MISSING));
        }

        IncidentPeriod incident(Instant now) {
            ConditionPeriod worst = Collections.min(findings, WORST_FIRST).period;
            Incident incident = Incident.of(root, causes(worst), Optional.empty());
            return of(
                    findings.stream().map(Finding::period).toList(),
                    end,
                    worst,
                    String.join("; ", incident.causes()),
                    now);
        }

        /// Returns each condition once, most severe first.
        private List<Condition> causes(ConditionPeriod worst) {
            var distinct = new LinkedHashMap<List<String>, Condition>();
            for (Finding each : findings.stream().sorted(WORST_FIRST).toList()) {
                ConditionPeriod period = each.period;
                if (isCause(each, worst)) {
                    distinct.putIfAbsent(
                            List.of(period.reason(), period.subject().orElse(period.message())),
                            each.condition);
                }
            }
            return List.copyOf(distinct.values());
        }

        /// The stages of a repair, such as a missing voter or a restore, come after the fault and
        /// are no causes.
        private boolean isCause(Finding finding, ConditionPeriod worst) {
            ConditionPeriod period = finding.period;
            if (period.equals(worst) || finding.is(Reason.MEMBER_UNHEALTHY)) {
                return true;
            }
            if (finding.is(Reason.LIFECYCLE_INCOMPLETE) || finding.is(Reason.MEMBERS_MISSING)) {
                return !period.from().isAfter(findings.getFirst().period.from());
            }
            return period.from().isBefore(worst.end()) && period.end().isAfter(worst.from());
        }
    }
}
