package dev.quorate.app.notify;

import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Decides what one channel is told: that an incident has begun, that it got worse, and that it has
/// ended.
final class IncidentTracker {
    /// A job often fails before the probes have confirmed the outage of etcd or of the store.
    private static final Set<Reason> EARLY_SYMPTOMS =
            EnumSet.of(
                    Reason.ARCHIVE_FAILING,
                    Reason.JOB_FAILING,
                    Reason.ESCROW_OUTDATED,
                    Reason.SECONDARY_FAILING);

    /// Longer than a probe of the store may hang.
    private static final Duration DIAGNOSIS_TIME = Duration.ofSeconds(45);

    private final List<OpenIncident> open;
    private final boolean repeats;

    /// @param repeats whether the receiver keeps paging for a firing alert, so that its severity
    ///   must stay true
    IncidentTracker(List<OpenIncident> open, boolean repeats) {
        this.open = new ArrayList<>(open);
        this.repeats = repeats;
    }

    List<OpenIncident> open() {
        return List.copyOf(open);
    }

    /// Returns the alerts to send.
    List<Alert> update(ClusterCheck check) {
        // A firing alert may move to another incident. If it waited there, it would seem resolved.
        List<OpenIncident> told = openOf(check.cluster());
        ClusterCheck strict =
                check.withPlanned(condition ->
                        told.stream().noneMatch(each -> each.firesFor(condition))
                                && check.planned().test(condition));

        var changes = new ArrayList<Alert>();
        for (OpenIncident before : told) {
            OpenIncident after = before.checked(check.incidents(), check.now());
            if (after.findings().isEmpty()) {
                open.remove(before);
                changes.addAll(before.resolved(IncidentOutcome.of(before, check), check.now()));
            } else {
                open.set(open.indexOf(before), after);
            }
        }
        for (Incident incident : check.incidents()) {
            if (incident.first().causesNotification()) {
                changes.addAll(follow(incident, strict));
            }
        }
        return changes;
    }

    /// Stops following some incidents, and returns them.
    List<OpenIncident> remove(Predicate<OpenIncident> selected) {
        List<OpenIncident> removed = open.stream().filter(selected).toList();
        open.removeAll(removed);
        return removed;
    }

    private List<OpenIncident> openOf(String cluster) {
        return open.stream().filter(each -> each.cluster().equals(cluster)).toList();
    }

    private List<Alert> follow(Incident incident, ClusterCheck check) {
        List<OpenIncident> known = openOf(check.cluster());
        OpenIncident before =
                known.stream()
                        .filter(each -> each.hasRootOf(incident))
                        .findFirst()
                        .or(() ->
                                known.stream()
                                        .filter(each -> each.leadsTo(incident.first()))
                                        .findFirst())
                        .orElse(new OpenIncident(List.of(), List.of()));
        String name = before.alerts().isEmpty() ? nameOf(incident) : before.name();

        var changes = new ArrayList<Alert>();
        OpenIncident after = before;
        for (Condition condition : incident.conditions()) {
            boolean ofAnother =
                    !before.has(condition) && known.stream().anyMatch(each -> each.has(condition));
            boolean news = changes.isEmpty() && before.getsWorseWith(condition, incident);
            if (ofAnother || (news && canWait(condition, incident, check))) {
                continue;
            }
            Alert alert = Alert.of(check, name, condition, incident);
            if (news) {
                changes.add(alert);
            }
            if (news) {
                after = after.with(alert);
            } else if (after.hasSent(alert) && !awaitsRepair(before, incident, check)) {
                // A plan counts as announced only if a notification had it.
                after = after.with(before.announcesRepair() ? alert : alert.withoutAction());
            }
            after = after.with(condition, OpenIncident.rootOf(incident));
        }
        if (after.alerts().isEmpty()) {
            return List.of();
        }
        if (!changes.isEmpty() && awaitsRepair(before, incident, check)) {
            // That notification has replaced the announcement.
            after = after.withoutAction();
        } else if (isRefusedAfterAll(before, incident, check)) {
            Alert update =
                    after.alerts()
                            .getLast()
                            .withTextOf(Alert.of(check, name, incident.first(), incident));
            changes.add(update);
            after = after.with(update).withoutAction();
        }
        Optional<Condition> worst = incident.conditions().stream().filter(after::has).findFirst();
        if (repeats && worst.isPresent()) {
            after =
                    lowered(
                            after,
                            Alert.of(check, name, worst.get(), incident),
                            incident,
                            check.now(),
                            changes);
        }
        if (open.contains(before)) {
            open.set(open.indexOf(before), after);
        } else {
            open.add(after);
        }
        return changes;
    }

    /// Returns whether the daemon is between the steps of an announced repair. The announcement
    /// stays, so that a later refusal is news.
    private static boolean awaitsRepair(OpenIncident told, Incident incident, ClusterCheck check) {
        return told.announcesRepair() && check.repairs().plans(incident).isEmpty();
    }

    /// Returns whether the operator was told that the daemon repairs a member, and must now act.
    private static boolean isRefusedAfterAll(
            OpenIncident told, Incident incident, ClusterCheck check) {
        return awaitsRepair(told, incident, check) && check.repairs().obstacle().isPresent();
    }

    /// Ends the alerts that are more severe than what remains of an incident.
    private static OpenIncident lowered(
            OpenIncident incident,
            Alert current,
            Incident remains,
            Instant now,
            List<Alert> changes) {
        var kept = new ArrayList<Alert>();
        for (Alert alert : incident.alerts()) {
            if (alert.severity().compareTo(incident.severity()) > 0) {
                changes.add(alert.resolved(IncidentOutcome.eased(alert, remains), now));
            } else {
                kept.add(alert);
            }
        }
        if (kept.isEmpty()) {
            kept.add(current);
            changes.addFirst(current);
        }
        return new OpenIncident(kept, incident.findings());
    }

    private static String nameOf(Incident incident) {
        String root = OpenIncident.rootOf(incident);
        return root.equals(Reason.MEMBER_UNHEALTHY.text()) ? OpenIncident.MEMBERS : root;
    }

    private static boolean canWait(Condition condition, Incident incident, ClusterCheck check) {
        Duration age =
                condition
                        .since()
                        .map(since -> Duration.between(since, check.now()).abs())
                        .orElse(DIAGNOSIS_TIME);
        // The failure of a member waits for the daemon's decision, which it then announces.
        if (condition.type() == Condition.Type.REDUNDANCY
                && condition.severity() == Condition.Severity.DEGRADED
                && check.repairs().undecided(incident)
                && age.compareTo(Repairs.DECISION_TIME) < 0) {
            return true;
        }
        boolean recent = age.compareTo(DIAGNOSIS_TIME) < 0;
        return (recent && EARLY_SYMPTOMS.contains(condition.reason()))
                || check.planned().test(condition);
    }
}
