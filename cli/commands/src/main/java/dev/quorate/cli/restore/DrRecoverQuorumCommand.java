package dev.quorate.cli.restore;

import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.recovery.InPlaceService;
import dev.quorate.app.recovery.QuorumRecovery;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Implements `quorate dr recover-quorum`.
@Command(
        name = "recover-quorum",
        description = {
            "Recover a cluster that has lost quorum",
            "First starts the members whose data is intact. If that does not restore quorum,"
                + " compares the surviving members with the backups, and rebuilds the cluster in"
                + " place from the source that loses least.",
            "The surviving pods of a StatefulSet are blocked before they are read, because empty"
                + " pods can destroy their data. The command asks first, and they stay blocked if"
                + " it does not finish."
        },
        footer = {
            "  quorate dr recover-quorum -c prod",
            "  quorate dr recover-quorum -c prod --dry-run",
            "  quorate dr recover-quorum -c prod -f new-hosts.yaml",
            "  quorate dr recover-quorum -c prod --from prod-2 --confirm prod",
            "  quorate dr recover-quorum -c prod --override unreachable-hosts --reason 'rack 2 is"
                    + " lost'"
        })
@OverrideOptions.Checks({
    SafetyCheck.UNREACHABLE_HOSTS,
    SafetyCheck.SILENT_MEMBERS,
    SafetyCheck.V2_KEYS,
    SafetyCheck.PREFLIGHT
})
public final class DrRecoverQuorumCommand extends BaseCommand {
    @Option(
            names = "--from",
            paramLabel = "SOURCE",
            description =
                    "Recover from this member, or from `backup` (default: the source with the"
                            + " highest revision).")
    private @Nullable String from;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "SPEC",
            description = "Recover onto the hosts or addresses of this spec.")
    private @Nullable Path file;

    @Mixin private InPlaceFlow flow;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        InPlaceService service = services().inPlaceFrom(Optional.ofNullable(from));
        try (var cluster = open();
                var planner =
                        flow.planner(
                                service, cluster, file, caller(), terminal, spec.commandLine())) {

            QuorumRecovery recovery = services().quorumRecovery(planner);
            Wanted wanted = from == null ? Wanted.BEST : new Wanted.Named(from);
            QuorumRecovery.Consent consent =
                    consequence ->
                            terminal.confirmByName(
                                    flow.change, flow.confirm(), cluster.name(), consequence);
            try {
                return switch (recovery.restartOrPlan(wanted, flow.change.dryRun, consent)) {
                    case QuorumRecovery.QuorumRestored(var result) ->
                            printRestored(result, cluster.name(), terminal);
                    case QuorumRecovery.ReplacementNeeded(var plan) ->
                            flow.execute(service.runFor(planner), plan, true, terminal);
                };
            } catch (OperatorException failed) {
                throw recovery.explain(failed);
            }
        }
    }

    private int printRestored(ChangeResult result, String cluster, Terminal terminal) {
        terminal.print(
                result,
                flow.output.format,
                _ -> {
                    terminal.data(
                            "Cluster \"%s\" has quorum again; no data was lost".formatted(cluster));
                    terminal.next(Subcommand.CLUSTER_STATUS.on(cluster));
                });
        return ExitCode.DONE;
    }

    /// Refuses an installation that has its own recovery, such as k3s.
    private Cluster open() throws IOException {
        try (var cluster = clusters().open(flow.option.required())) {
            // If only the hosts are missing, the planner explains how to add them.
            if (cluster.spec() instanceof AdoptedSpec adopted
                    && !adopted.access().restorableOnHosts()) {
                cluster.require(Capability.RECOVER_QUORUM);
            }
        }
        return clusters().open(flow.option.required());
    }
}
