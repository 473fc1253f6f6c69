package dev.quorate.app.notify;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.observe.Quorum;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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

    /// Describes an incident whose conditions have all ended.
    static IncidentOutcome of(OpenIncident incident, ClusterCheck check) {
        Optional<Incident.Context> present = check.repairs().present().get();
        String summary = outcome(incident, check) + after(incident, check.now());
        var details = new ArrayList<String>();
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

    /// Describes an incident whose end this daemon has seen, but not the present state.
    static IncidentOutcome handedOver(OpenIncident incident, Instant now) {
        return new IncidentOutcome(ended(incident) + after(incident, now), List.of());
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

    private static String after(OpenIncident incident, Instant now) {
        Duration lasted = Duration.between(incident.beganAt(), incident.endedAt().orElse(now));
        return " after " + Text.duration(lasted.abs().truncatedTo(ChronoUnit.SECONDS));
    }
}
