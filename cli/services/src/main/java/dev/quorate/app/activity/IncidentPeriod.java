package dev.quorate.app.activity;

import dev.quorate.Text;
import dev.quorate.app.status.model.Condition;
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

/// An [Incident] in a cluster's history, derived from the periods of its conditions.
///
/// A condition belongs to the incident that explained it when it began. A later outage would
/// explain a missed RPO too, but does not take it from the failure of the store that has caused it.
///
/// @param endedAt empty while one of the conditions applies
/// @param severity that of the most severe condition
/// @param reason that of the most severe condition
/// @param cause the faults at the time of the most severe condition
public record IncidentPeriod(
        Instant startedAt,
        Optional<Instant> endedAt,
        Condition.Severity severity,
        String reason,
        String cause) {
    /// Conditions that are this close count as simultaneous. The daemon may notice an effect before
    /// its cause, and one condition may end a few checks before the next one begins.
    private static final Duration TOLERANCE = Duration.ofSeconds(30);

    private static final Comparator<Finding> WORST_FIRST =
            Comparator.comparing((Finding each) -> each.period.severity())
                    .reversed()
                    .thenComparing(each -> each.period.from())
                    .thenComparing(each -> each.condition.reason());

    private record Finding(ConditionPeriod period, Condition condition) {}

    /// Returns how long the incident lasted, or `ongoing`.
    public String durationText() {
        return endedAt.map(end -> Text.age(Duration.between(startedAt, end))).orElse("ongoing");
    }

    /// Groups periods into incidents. Both are in the order of their start.
    ///
    /// @param archives whether the cluster has an archive
    static List<IncidentPeriod> of(List<ConditionPeriod> periods, boolean archives) {
        var incidents = new ArrayList<IncidentPeriod>();
        var findings = new ArrayList<Finding>();
        for (ConditionPeriod period : periods) {
            period.condition()
                    .ifPresentOrElse(
                            condition -> findings.add(new Finding(period, condition)),
                            () -> incidents.add(alone(period)));
        }
        group(findings, archives).forEach(group -> incidents.add(group.incident()));
        incidents.sort(Comparator.comparing(IncidentPeriod::startedAt));
        return incidents;
    }

    private static IncidentPeriod alone(ConditionPeriod period) {
        return new IncidentPeriod(
                period.from(), period.to(), period.severity(), period.reason(), period.message());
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
            if (group == null || group.end.isBefore(earliest)) {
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
        private final Condition.Reason root;
        private final List<Finding> findings = new ArrayList<>();
        private Instant end = Instant.MIN;

        Group(Condition.Reason root) {
            this.root = root;
        }

        void add(Finding finding) {
            findings.add(finding);
            if (finding.period.end().isAfter(end)) {
                end = finding.period.end();
            }
        }

        IncidentPeriod incident() {
            ConditionPeriod worst = Collections.min(findings, WORST_FIRST).period;
            Incident incident = Incident.of(root, conditionsDuring(worst), Optional.empty());
            return new IncidentPeriod(
                    findings.getFirst().period.from(),
                    end.equals(Instant.MAX) ? Optional.empty() : Optional.of(end),
                    worst.severity(),
                    worst.reason(),
                    String.join("; ", incident.causes()));
        }

        /// Returns each condition once, most severe first. The stages of a repair, such as a
        /// missing voter, come after the fault and are left out.
        private List<Condition> conditionsDuring(ConditionPeriod worst) {
            var distinct = new LinkedHashMap<List<String>, Condition>();
            for (Finding each : findings.stream().sorted(WORST_FIRST).toList()) {
                ConditionPeriod period = each.period;
                boolean overlaps =
                        period.from().isBefore(worst.end()) && period.end().isAfter(worst.from());
                if (overlaps || period.equals(worst)) {
                    distinct.putIfAbsent(
                            List.of(period.reason(), period.subject().orElse(period.message())),
                            each.condition);
                }
            }
            return List.copyOf(distinct.values());
        }
    }
}
