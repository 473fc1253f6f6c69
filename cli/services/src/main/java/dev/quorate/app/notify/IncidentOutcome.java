package dev.quorate.app.notify;

import dev.quorate.Subcommand;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.activity.IncidentPeriod;
import dev.quorate.app.status.Unobserved;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.observe.Quorum;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The text of a notification that resolves an incident: how it ended, after what time, and the
/// present state.
///
/// @param summary follows the cluster's name
/// @param details the lines of the description
record IncidentOutcome(String summary, List<String> details) {
    /// The owner of an adopted cluster may have repaired it.
    private static final String WITHOUT_REPAIR = " without a repair by Quorate";

    private static final int CAUSES_MAX = 5;

    /// Describes an incident whose conditions have all ended.
    static IncidentOutcome of(OpenIncident incident, ClusterCheck check) {
        Optional<Incident.Context> present = check.repairs().present().get();
        List<IncidentPeriod> recorded = recorded(incident, check);
        String summary = outcome(incident, check) + after(incident, recorded, check.now());
        var details = new ArrayList<String>();
        // A member that keeps failing in turn with another must not make the message too large.
        for (IncidentPeriod each : recorded.stream().limit(CAUSES_MAX).toList()) {
            details.add("Cause: %s, for %s".formatted(each.cause(), each.durationText()));
        }
        if (present.isPresent()) {
            Quorum quorum = present.get().view().quorum();
            if (quorum.voters() > 0) {
                summary += "; %d/%d healthy".formatted(quorum.healthy(), quorum.voters());
            }
            details.add("Backups: " + present.get().recovery().restorable());
        }
        String others =
                check.incidents().stream()
                        .filter(other -> other.first().needsAttention())
                        .map(Incident::summary)
                        .collect(Collectors.joining("; "));
        if (!others.isEmpty()) {
            details.add("Still open: " + others);
            details.add("Run: " + Alert.text(Subcommand.CLUSTER_STATUS.on(check.cluster())));
        }
        return new IncidentOutcome(summary, details);
    }

    /// Returns the entries of the history that a channel was told about as this incident.
    private static List<IncidentPeriod> recorded(OpenIncident incident, ClusterCheck check) {
        boolean archives =
                check.repairs()
                        .present()
                        .get()
                        .flatMap(present -> present.recovery().spec().backup().archive())
                        .isPresent();
        // A condition that still applies has become another incident.
        List<ConditionPeriod> ended =
                check.periodsSince().apply(incident.beganAt()).stream()
                        .filter(period -> period.to().isPresent())
                        .toList();
        return IncidentPeriod.containing(
                condition ->
                        incident.has(condition)
                                || incident.alerts().stream()
                                        .anyMatch(alert -> alert.isAbout(condition)),
                ended,
                archives,
                check.now());
    }

    /// Describes an incident whose end this daemon has seen. It reads neither the present state nor
    /// how much of the incident was observed.
    static IncidentOutcome handedOver(OpenIncident incident) {
        return new IncidentOutcome(ended(incident), List.of());
    }

    /// Describes an incident that has not ended, but that nothing monitors any longer.
    static IncidentOutcome abandoned() {
        return new IncidentOutcome(
                "the cluster was destroyed or forgotten, and is no longer monitored", List.of());
    }

    /// Describes an alert that a milder one replaces.
    static IncidentOutcome eased(Alert alert, Incident current) {
        return new IncidentOutcome(
                "%s has ended, but %s".formatted(alert.label("condition"), current.summary()),
                List.of());
    }

    private static String outcome(OpenIncident incident, ClusterCheck check) {
        if (!incident.name().equals(OpenIncident.MEMBERS)) {
            return ended(incident);
        }
        Optional<List<String>> changes = check.repairs().changesSince().apply(incident.beganAt());
        if (changes.isEmpty()) {
            return ended(incident);
        }
        if (!changes.get().isEmpty()) {
            return String.join(" and ", changes.get());
        }
        Alert first = incident.alerts().getFirst();
        boolean oneMember =
                incident.alerts().size() == 1
                        && first.label("condition").equals(Reason.MEMBER_UNHEALTHY.text());
        if (!oneMember) {
            return ended(incident) + WITHOUT_REPAIR;
        }
        String member = first.label("subject");
        boolean gone =
                check.repairs()
                        .present()
                        .get()
                        .filter(present ->
                                present.view().members().stream()
                                        .noneMatch(each -> each.member().label().equals(member)))
                        .isPresent();
        return member + (gone ? " was removed outside Quorate" : " recovered" + WITHOUT_REPAIR);
    }

    private static String ended(OpenIncident incident) {
        return (incident.name().equals(OpenIncident.MEMBERS)
                        ? "the failure of members"
                        : incident.name())
                + " ended";
    }

    private static String after(OpenIncident incident, List<IncidentPeriod> recorded, Instant now) {
        Instant end = incident.endedAt().orElse(now);
        Duration unknown =
                Unobserved.within(
                        recorded.stream().flatMap(each -> each.unobserved().stream()).toList(),
                        incident.beganAt(),
                        end);
        Duration observed = Duration.between(incident.beganAt(), end).abs().minus(unknown);
        return " after " + IncidentPeriod.durationText(observed, unknown);
    }
}
