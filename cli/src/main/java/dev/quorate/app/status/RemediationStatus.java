package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.cli.admin.DaemonStatusCommand;
import dev.quorate.cli.output.Document;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// What is done to a cluster unasked.
///
/// @param daemon that watches over it now
/// @param last what a daemon last decided
/// @param stopped the members that a person stopped: they are left so
public record RemediationStatus(
        Optional<Holder> daemon,
        Suspensions orders,
        Optional<ReconcileStatus> last,
        Set<String> stopped) {
    public Document document(Instant now) {
        return new Document()
                .with("daemonPid", daemon.map(Holder::pid).orElse(null))
                .with(
                        "paused",
                        orders.pause().<Object>map(RemediationStatus::document).orElse(null))
                .with("maintenance", maintained(now).map(RemediationStatus::document).toList())
                .with("decision", DaemonStatusCommand.decision(last));
    }

    private static Object document(Pause pause) {
        return new Document()
                .with("reason", pause.reason())
                .with("person", pause.person())
                .with("since", pause.since().toString())
                .fields();
    }

    private static Object document(Map.Entry<String, Maintenance> order) {
        return new Document()
                .with("host", order.getKey())
                .with("member", order.getValue().member())
                .with("person", order.getValue().person())
                .with("until", order.getValue().until().toString())
                .fields();
    }

    private Stream<Map.Entry<String, Maintenance>> maintained(Instant now) {
        return orders.maintenance().entrySet().stream()
                .filter(order -> now.isBefore(order.getValue().until()))
                .sorted(Map.Entry.comparingByKey());
    }

    public List<String> lines(Instant now) {
        var lines = new ArrayList<String>();
        orders.pause()
                .ifPresent(pause ->
                        lines.add(
                                "Paused   by %s since %s: %s"
                                        .formatted(
                                                pause.person(),
                                                Text.time(pause.since()),
                                                pause.reason())));
        maintained(now)
                .map(Map.Entry::getValue)
                .forEach(order ->
                        lines.add(
                                "Left be  %s, by %s until %s"
                                        .formatted(
                                                order.member(),
                                                order.person(),
                                                Text.time(order.until()))));
        lines.add(
                daemon.map(holder -> "Daemon   pid %d%s".formatted(holder.pid(), decided()))
                        .orElse("Daemon   none runs"));
        if (daemon.isPresent()) {
            last.stream()
                    .flatMap(ReconcileStatus::all)
                    .skip(1)
                    .forEach(other -> lines.add("Also     " + told(other)));
        }
        return lines;
    }

    private String decided() {
        return last.map(note -> ", " + told(note)).orElse("");
    }

    private static String told(ReconcileStatus note) {
        return "%s: %s".formatted(DaemonStatusCommand.said(note), note.text());
    }
}
