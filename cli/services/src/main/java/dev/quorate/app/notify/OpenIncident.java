package dev.quorate.app.notify;

import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.app.status.model.Incident;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// An incident that a channel was told about. It lasts until all its conditions have ended, so its
/// stages of recovery are no incidents of their own.
///
/// @param alerts the first alert, and one for each time that the incident got worse
record OpenIncident(List<Alert> alerts, List<Finding> findings) {
    /// A condition that returns within this time has never ended, as when a member keeps crashing.
    static final Duration QUIET_TIME = Duration.ofSeconds(30);

    /// The name of the incident that contains all failures of members.
    static final String MEMBERS = "Members";

    /// A consequence that outlasts its cause by this time is an incident of its own.
    private static final Duration RECOVERY_TIME = Duration.ofMinutes(5);

    /// A condition of the incident. The reasons are text, because a release may rename them.
    ///
    /// @param root the reason that explained it when it began
    /// @param endedAt when the condition or its cause has ended
    record Finding(
            String reason,
            String subject,
            String root,
            Severity severity,
            Optional<Instant> endedAt) {
        boolean is(Condition condition) {
            return reason.equals(condition.reason().text()) && subject.equals(condition.subject());
        }

        Finding checked(List<Condition> active, Instant now) {
            if (active.stream().anyMatch(this::is)) {
                return new Finding(reason, subject, root, severity, Optional.empty());
            }
            return new Finding(reason, subject, root, severity, Optional.of(endedAt.orElse(now)));
        }

        boolean overAt(Instant now, boolean lingers) {
            Duration limit = lingers ? RECOVERY_TIME : QUIET_TIME;
            return endedAt.isPresent()
                    && (severity == Severity.INFO
                            || Duration.between(endedAt.get(), now).abs().compareTo(limit) >= 0);
        }
    }

    String cluster() {
        return alerts.getFirst().cluster();
    }

    String name() {
        return alerts.getFirst().label(Alert.INCIDENT);
    }

    Instant beganAt() {
        return alerts.stream().map(Alert::startsAt).min(Comparator.naturalOrder()).orElseThrow();
    }

    /// Returns when the last condition has ended, unless one is still active.
    Optional<Instant> endedAt() {
        if (!quiet()) {
            return Optional.empty();
        }
        return findings.stream()
                .flatMap(each -> each.endedAt().stream())
                .max(Comparator.naturalOrder());
    }

    /// Returns the alerts that end this incident, the latest first.
    List<Alert> resolved(IncidentOutcome resolution, Instant now) {
        return alerts.reversed().stream().map(alert -> alert.resolved(resolution, now)).toList();
    }

    /// Forgets the findings that have been absent for the quiet time.
    OpenIncident checked(List<Incident> incidents, Instant now) {
        var own = new ArrayList<Condition>();
        var lingering = new ArrayList<Condition>();
        for (Incident incident : incidents) {
            for (Condition condition : incident.conditions()) {
                if (hasRootOf(incident) || beganWith(condition)) {
                    own.add(condition);
                } else if (incident.faults().stream().allMatch(this::has)) {
                    lingering.add(condition);
                }
            }
        }
        return new OpenIncident(
                alerts,
                findings.stream()
                        .map(each -> each.checked(own, now))
                        .filter(each -> !each.overAt(now, lingering.stream().anyMatch(each::is)))
                        .toList());
    }

    private boolean beganWith(Condition condition) {
        return alerts.getFirst().isAbout(condition);
    }

    /// Returns the same root for all stages of an incident. A cluster may lack a member for months,
    /// so that is not part of each later outage.
    static String rootOf(Incident incident) {
        if (incident.conditions().stream()
                .allMatch(each ->
                        each.reason() == Reason.MEMBERS_MISSING
                                || each.reason() == Reason.JOIN_BLOCKED)) {
            return Reason.MEMBERS_MISSING.text();
        }
        return switch (incident.root()) {
            case DISK_FULL -> Reason.DISK_LOW.text();
            case CERTIFICATE_INVALID -> Reason.CERTIFICATE_EXPIRING.text();
            case JOB_FAILING, SECONDARY_FAILING ->
                    incident.root().text() + "/" + incident.faults().getFirst().job();
            default -> incident.root().text();
        };
    }

    boolean quiet() {
        return findings.stream().allMatch(each -> each.endedAt().isPresent());
    }

    boolean has(Condition condition) {
        return findings.stream().anyMatch(each -> each.is(condition));
    }

    private boolean has(Reason reason) {
        return findings.stream().anyMatch(each -> each.reason().equals(reason.text()));
    }

    boolean hasRootOf(Incident incident) {
        return findings.stream().anyMatch(each -> each.root().equals(rootOf(incident)));
    }

    /// Returns whether a condition is a known one, or its next stage.
    boolean leadsTo(Condition condition) {
        return has(condition)
                || (condition.reason() == Reason.MEMBERS_MISSING && has(Reason.MEMBER_UNHEALTHY))
                || (condition.type() == Condition.Type.PERFORMANCE
                        && (has(Reason.ELECTIONS_FREQUENT) || has(Reason.PROPOSALS_FAILING)))
                || (condition.reason() == Reason.DISK_FULL && has(Reason.DISK_LOW))
                || (condition.reason() == Reason.CERTIFICATE_INVALID
                        && has(Reason.CERTIFICATE_EXPIRING));
    }

    Severity severity() {
        return findings.stream()
                .map(Finding::severity)
                .max(Comparator.naturalOrder())
                .orElse(Severity.INFO);
    }

    /// Returns whether a condition has a higher severity, is another critical fault, or is the
    /// fault of another member.
    boolean getsWorseWith(Condition condition, Incident incident) {
        if (findings.isEmpty() || condition.severity().compareTo(severity()) > 0) {
            return true;
        }
        // Members that return from an outage, one by one, show conditions that it has hidden.
        boolean outage = has(Reason.UNREACHABLE) || has(Reason.QUORUM_LOST);
        if (outage || has(condition) || !incident.faults().contains(condition)) {
            return false;
        }
        if (condition.subject().isEmpty()) {
            return condition.severity() == Severity.CRITICAL;
        }
        return condition.reason() == Reason.MEMBER_UNHEALTHY
                || findings.stream().noneMatch(each -> each.subject().equals(condition.subject()));
    }

    OpenIncident with(Condition condition, String root) {
        if (findings.stream()
                .anyMatch(each ->
                        each.is(condition)
                                && each.severity().compareTo(condition.severity()) >= 0)) {
            return this;
        }
        var added =
                new Finding(
                        condition.reason().text(),
                        condition.subject(),
                        root,
                        condition.severity(),
                        Optional.empty());
        return new OpenIncident(
                alerts, Stream.concat(findings.stream(), Stream.of(added)).toList());
    }

    /// Returns whether an alert for this condition is firing.
    boolean firesFor(Condition condition) {
        return has(condition) && alerts.stream().anyMatch(alert -> alert.isAbout(condition));
    }

    boolean announcesRepair() {
        return alerts.stream().anyMatch(alert -> alert.annotations().containsKey(Alert.ACTION));
    }

    OpenIncident withoutAction() {
        return new OpenIncident(alerts.stream().map(Alert::withoutAction).toList(), findings);
    }

    boolean hasSent(Alert alert) {
        return alerts.stream().anyMatch(each -> each.labels().equals(alert.labels()));
    }

    /// Adds an alert, or updates its text. Its start stays, even if its condition has paused.
    OpenIncident with(Alert alert) {
        var all = new ArrayList<>(alerts);
        all.replaceAll(each ->
                each.labels().equals(alert.labels()) ? alert.startingAt(each.startsAt()) : each);
        if (!hasSent(alert)) {
            all.add(alert);
        }
        return new OpenIncident(all, findings);
    }
}
