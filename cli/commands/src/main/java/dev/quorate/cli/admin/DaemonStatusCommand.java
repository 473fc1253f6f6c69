package dev.quorate.cli.admin;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.automation.DaemonStatus;
import dev.quorate.app.status.model.DaemonDecision;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Implements `daemon status`.
@Command(
        name = "status",
        description = {
            "Show whether the daemon is running, and its last decision and the conditions of each"
                    + " cluster",
            "Also shows where the running daemon sends notifications and the heartbeat.",
            "Exits with code 0 if the daemon is running and finds all clusters healthy and without"
                    + " warnings, and with code 3 otherwise."
        },
        footer = {"  quorate daemon status", "  quorate daemon status -o json"})
public final class DaemonStatusCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var status = services().daemonStatus().status(terminal());
        terminal().print(status, output.format, this::printText);
        return status.healthy() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void printDaemons(DaemonStatus status) {
        var table = new Table("DAEMON", "CLUSTERS");
        for (var daemon : status.daemons()) {
            var clusters = clustersOf(status, Optional.of(daemon));
            table.row(daemon.label(), clusters.isEmpty() ? "-" : clusters);
        }
        var unmonitored = clustersOf(status, Optional.empty());
        if (!unmonitored.isEmpty()) {
            table.row("none", unmonitored);
        }
        terminal().data(table);
    }

    private static String clustersOf(DaemonStatus status, Optional<DaemonStatus.Instance> daemon) {
        return status.clusters().stream()
                .filter(cluster -> cluster.daemon().equals(daemon))
                .map(DaemonStatus.Entry::name)
                .collect(Collectors.joining(", "));
    }

    private void printText(DaemonStatus status) {
        var terminal = terminal();
        if (status.shared() && status.running()) {
            printDaemons(status);
        } else {
            terminal.data(
                    status.running()
                            ? "Daemon is running (pid %d, active since %s)"
                                    .formatted(
                                            status.pid().orElseThrow(),
                                            Text.time(status.since().orElseThrow()))
                            : "Daemon is not running; any decisions below are from its last run");
        }
        status.alerting().lines().forEach(terminal::data);
        status.alerting().warnings().forEach(terminal::warning);
        terminal.data("");
        var table =
                new Table("CLUSTER", "DECISION", "SINCE", "UNTIL", "REASON")
                        .fitting(output.format, "REASON");
        var next =
                new ArrayList<Remedy>(status.running() ? List.of() : List.of(Remedy.startDaemon()));
        for (var cluster : status.clusters()) {
            if (cluster.decision().isEmpty()) {
                table.row(
                        cluster.name(),
                        status.running() && status.shared() && cluster.daemon().isEmpty()
                                ? "not monitored"
                                : "none yet",
                        "",
                        "",
                        "");
            }
            for (var decision : cluster.decision().stream().flatMap(DaemonDecision::all).toList()) {
                table.row(
                        cluster.name(),
                        decision.label(),
                        Text.time(decision.since()),
                        decision.until().map(Text::time).orElse(""),
                        decision.message());
                decision.remedy().ifPresent(remedy -> next.add(naming(cluster.name(), remedy)));
            }
        }
        terminal.data(table, "No clusters found.");
        var conditions =
                new Table("CLUSTER", "CONDITION", "SEVERITY", "SINCE", "MESSAGE")
                        .fitting(output.format, "MESSAGE");
        for (var cluster : status.clusters()) {
            for (var condition : cluster.conditions()) {
                conditions.row(
                        cluster.name(),
                        condition.reason().text(),
                        condition.severity().text(),
                        condition.since().map(Text::time).orElse(""),
                        condition.message());
                if (condition.needsAttention()) {
                    condition.remedy().ifPresent(next::add);
                }
            }
        }
        if (status.clusters().stream().anyMatch(cluster -> !cluster.conditions().isEmpty())) {
            terminal.data("");
            terminal.data(conditions);
        }
        status.alerting().remedy().ifPresent(next::add);
        next.stream().distinct().forEach(terminal::nextAfterStatus);
    }

    /// Adds the cluster's name to a remedy that lacks it. The list has the remedies of all
    /// clusters, so each must say which it is for.
    private static Remedy naming(String cluster, Remedy remedy) {
        if (remedy.steps().stream().anyMatch(step -> step.cluster().isPresent())) {
            return remedy;
        }
        String comment = remedy.steps().getLast().comment();
        return remedy.comment(comment.isEmpty() ? cluster : cluster + ": " + comment);
    }
}
