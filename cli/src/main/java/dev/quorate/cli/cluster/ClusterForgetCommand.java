package dev.quorate.cli.cluster;

import dev.quorate.Subcommand;
import dev.quorate.app.adoption.AdoptionService.Outcome;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate cluster forget`.
@Command(
        name = "forget",
        description = {
            "Stop backing up an adopted cluster",
            "The cluster and its backups are not changed, and the backups can still be restored."
                + " Retention no longer deletes any. Adopting the cluster again under the same name"
                + " continues them."
        },
        footer = {"  quorate cluster forget -c prod", "  quorate cluster forget -c prod --yes"})
public final class ClusterForgetCommand extends ChangeCommand {
    @Mixin private ClusterArgument option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().adoption();
        try (var cluster = clusters().open(option.required())) {
            var active = service.isProtected(cluster);
            if (change.dryRun) {
                terminal.print(
                        new Outcome(cluster.name(), false),
                        output.format,
                        _ ->
                                terminal.data(
                                        "Would forget cluster \"%s\". Nothing was changed."
                                                .formatted(cluster.name())));
                return ExitCode.DONE;
            }
            if (active) {
                terminal.confirm(
                        change,
                        "Stop monitoring and backing up cluster \"%s\"".formatted(cluster.name()));
            }
            terminal.print(
                    service.forget(cluster, change.lockTimeout(), caller()),
                    output.format,
                    _ ->
                            terminal.data(
                                    subject(cluster)
                                            + (active
                                                    ? " forgotten; its backups remain"
                                                    : " is already forgotten")));
            terminal.next(Subcommand.BACKUP_LIST.on(cluster.name()));
        }
        return ExitCode.DONE;
    }
}
