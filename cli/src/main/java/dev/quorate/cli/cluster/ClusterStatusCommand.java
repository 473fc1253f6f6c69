package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.status.ClusterStatus;
import dev.quorate.app.status.MemberStatus.State;
import dev.quorate.app.status.StatusService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.MemberTable;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;

/// Implements `cluster status`.
@Command(
        name = "status",
        description = {
            "Show the health, quorum, backups and members of a cluster",
            "Works without quorum and does not contact the backup store. Use -o wide for IDs, Raft"
                    + " indexes and the certificate expiry.",
            "The exit code follows the verdict: 0 HEALTHY, 3 DEGRADED, 4 CRITICAL (quorum is lost,"
                + " etcd rejects writes, a certificate is outside its validity, or the RPO or RTO"
                + " objective is missed), 10 UNKNOWN (no member responds). Warnings do not change"
                + " it. Set NO_COLOR to disable color."
        },
        footer = {
            "  quorate cluster status prod",
            "  quorate cluster status prod -o json",
            "  quorate cluster status prod --deadline 10s"
        })
public final class ClusterStatusCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Cluster name (same as -c)")
    private @Nullable String name;

    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description =
                    "Time that each member has to respond; a probe that times out is retried once"
                            + " (default: 1s)")
    private Duration deadline = StatusService.PROBE_TIMEOUT;

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var status = new StatusService(app()).status(option.or(name).name, deadline);
        terminal().print(status, output.format, this::printText);
        return ExitCode.of(status.health());
    }

    /// Returns whether a longer deadline could help. It cannot if too few members are running, or
    /// if they failed for another reason, such as TLS.
    private static boolean deadlineMayBeTooShort(ClusterStatus status) {
        var late =
                status.members().stream()
                        .filter(member ->
                                member.state() == State.SLOW
                                        || member.state() == State.UNRESPONSIVE
                                        || (member.state() == State.UNREACHABLE
                                                && member.problem()
                                                        .filter(problem ->
                                                                problem.contains("timed out"))
                                                        .isPresent()))
                        .count();
        return status.members().isEmpty()
                ? status.conditions().stream()
                        .anyMatch(condition -> condition.message().contains("timed out"))
                : late > 0 && status.quorum().healthy() + late >= status.quorum().required();
    }

    private void printText(ClusterStatus status) {
        print(terminal(), environment(), status, output.format, deadline);
    }

    /// Prints a status as text.
    ///
    /// @param deadline the time that each member had to respond
    public static void print(
            Terminal terminal,
            Environment environment,
            ClusterStatus status,
            Format format,
            Duration deadline) {
        new StatusView(status, format == Format.WIDE, StatusView.useColor(environment))
                .lines()
                .forEach(terminal::data);
        terminal.data("");
        MemberTable.print(terminal, status.members(), format);
        if (deadlineMayBeTooShort(status)) {
            terminal.note(
                    "note:  members had %s to serve a linearizable read; on a busy machine, try --deadline 10s"
                            .formatted(Text.duration(deadline)));
        }
        status.next().ifPresent(next -> terminal.note("\nNext: " + next.replace("\n", "\n      ")));
    }
}
