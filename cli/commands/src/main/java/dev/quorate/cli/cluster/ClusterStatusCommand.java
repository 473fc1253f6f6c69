package dev.quorate.cli.cluster;

import dev.quorate.Remedy;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.MemberTable;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/// Implements `cluster status`.
@Command(
        name = "status",
        description = {
            "Show the health, quorum, backups and members of a cluster",
            "Works without quorum and does not contact the backup store. An outage is shortened to"
                + " one screen, with the next step for its worst cause. Use -o wide for the full"
                + " text, the steps for the other causes, IDs, Raft indexes and the certificate"
                + " expiry.",
            "For a StatefulSet, it also inspects the pods, and reads the volume of a failing or"
                    + " blocked pod with a temporary Job.",
            "The exit code follows the verdict: 0 HEALTHY, 3 DEGRADED, 4 CRITICAL (quorum is lost,"
                + " etcd rejects writes, a certificate is outside its validity, or the RPO or RTO"
                + " objective is missed), 10 UNKNOWN (no member responds or all refuse access)."
                + " Warnings do not change it. Set NO_COLOR to disable color."
        },
        footer = {"  quorate cluster status -c prod", "  quorate cluster status -c prod -o json"})
public final class ClusterStatusCommand extends BaseCommand {
    /// A terminal of 24 lines also shows the prompt.
    private static final int ROWS = 23;

    @Option(
            names = "--probe-timeout",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description =
                    "Time that each member has to respond; a probe that fails is repeated with 5s"
                            + " (default: 1s)")
    private Duration deadline = Cluster.STATUS_TIMEOUT;

    @Mixin private ClusterArgument option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var status = services().status().statusWithPods(option.name(), deadline);
        terminal().print(status, output.format, this::printText);
        return ExitCode.of(status.health());
    }

    private void printText(ClusterStatus status) {
        print(terminal(), environment(), status, output.format);
    }

    /// Prints a status as text.
    public static void print(
            Terminal terminal, Environment environment, ClusterStatus status, Format format) {
        List<String> table = MemberTable.lines(status.members(), format);
        var advice = new ArrayList<>(MemberTable.notes(status.members(), format));
        if (status.next().isPresent()) {
            advice.add("");
            advice.addAll(terminal.nextSteps(status.next().get()));
        }
        int height = ROWS - 1 - StatusScreen.heightOf(table) - StatusScreen.heightOf(advice);

        new StatusView(status, format == Format.WIDE, StatusView.useColor(environment))
                .lines(height)
                .forEach(terminal::data);
        terminal.data("");
        table.forEach(terminal::data);
        advice.forEach(terminal::note);
        if (format == Format.WIDE) {
            printOtherRemedies(terminal, status);
        }
    }

    private static void printOtherRemedies(Terminal terminal, ClusterStatus status) {
        var printed = new HashSet<>(status.next().orElse(Remedy.NONE).steps());
        for (Incident incident : status.incidents()) {
            for (Condition fault : incident.faults()) {
                Remedy remedy = fault.remedy().orElse(Remedy.NONE);
                if (printed.addAll(remedy.steps())) {
                    terminal.note(
                            "\nAfter that, for %s:"
                                    .formatted(
                                            (fault.reason().text() + " " + fault.subject())
                                                    .strip()));
                    terminal.nextSteps(remedy).forEach(terminal::note);
                }
            }
        }
    }
}
