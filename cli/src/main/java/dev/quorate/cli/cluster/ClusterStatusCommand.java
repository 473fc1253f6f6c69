package dev.quorate.cli.cluster;

import dev.quorate.app.status.StatusService;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.MemberTable;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
                + " objective is missed), 10 UNKNOWN (no member responds or all refuse access)."
                + " Warnings do not change it. Set NO_COLOR to disable color."
        },
        footer = {"  quorate cluster status -c prod", "  quorate cluster status -c prod -o json"})
public final class ClusterStatusCommand extends BaseCommand {
    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description =
                    "Time that each member has to respond; a probe that fails is repeated with 5s"
                            + " (default: 1s)")
    private Duration deadline = StatusService.PROBE_TIMEOUT;

    @Mixin private ClusterArgument option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var status = services().status().status(option.name(), deadline);
        terminal().print(status, output.format, this::printText);
        return ExitCode.of(status.health());
    }

    private void printText(ClusterStatus status) {
        print(terminal(), environment(), status, output.format);
    }

    /// Prints a status as text.
    public static void print(
            Terminal terminal, Environment environment, ClusterStatus status, Format format) {
        new StatusView(status, format == Format.WIDE, StatusView.useColor(environment))
                .lines()
                .forEach(terminal::data);
        terminal.data("");
        MemberTable.print(terminal, status.members(), format);
        status.next().ifPresent(terminal::nextAfterStatus);
    }
}
