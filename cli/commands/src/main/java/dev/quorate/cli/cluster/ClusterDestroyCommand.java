package dev.quorate.cli.cluster;

import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.state.ClusterRecord.State;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Implements `quorate cluster destroy`.
@Command(
        name = "destroy",
        description = {
            "Stop all members of a cluster and quarantine their data",
            "Member data and backups are not deleted; see `quorate member quarantine list`. You"
                    + " must type the cluster's name or pass --confirm; --yes is not enough."
        },
        footer = {
            "  quorate cluster destroy -c dev",
            "  quorate cluster destroy -c dev --confirm dev"
        })
@OverrideOptions.Checks(SafetyCheck.UNREACHABLE_HOSTS)
public final class ClusterDestroyCommand extends ChangeCommand {

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Confirm by repeating the cluster's name.")
    private @Nullable String confirm;

    @Mixin private ClusterArgument option;
    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = clusters().openManaged(option.required())) {
            if (cluster.record().state() == State.DESTROYED) {
                var result =
                        new ChangeResult(
                                null,
                                cluster.name(),
                                List.of(),
                                "already destroyed",
                                Duration.ZERO);
                terminal.print(
                        result,
                        output.format,
                        _ -> terminal.data(subject(cluster) + " is already destroyed"));
                return ExitCode.DONE;
            }
            awaitReady(cluster);
            var warning =
                    "This stops cluster \"%s\" and disconnects its clients. Its data is quarantined, not deleted."
                            .formatted(cluster.name());
            int code =
                    execute(
                            services()
                                    .clusterChanges()
                                    .planDestroy(
                                            cluster,
                                            override.reasonFor(
                                                    SafetyCheck.UNREACHABLE_HOSTS,
                                                    spec.commandLine())),
                            () -> terminal.confirmByName(change, confirm, cluster.name(), warning),
                            subject(cluster) + " destroyed");
            if (!change.dryRun) {
                terminal.next(Subcommand.MEMBER_QUARANTINE_LIST.on(cluster.name()));
            }
            return code;
        }
    }
}
