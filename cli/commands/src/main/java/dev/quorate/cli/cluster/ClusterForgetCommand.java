package dev.quorate.cli.cluster;

import dev.quorate.Subcommand;
import dev.quorate.app.adoption.AdoptionOutcome;
import dev.quorate.app.adoption.ForgetService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.spec.HostSpec;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/// Implements `quorate cluster forget`.
@Command(
        name = "forget",
        description = {
            "Stop backing up an adopted cluster, or retire a replaced manager",
            "The cluster and its backups are not changed, and the backups can still be restored."
                + " Retention no longer deletes any. Adopting the cluster again under the same name"
                + " continues them.",
            "A managed cluster can be forgotten only after another manager has taken it over. Its"
                    + " state is then moved out of use."
        },
        footer = {"  quorate cluster forget -c prod", "  quorate cluster forget -c prod --yes"})
public final class ClusterForgetCommand extends BaseCommand {
    @Mixin private ClusterArgument option;
    @Mixin private ConfirmOptions change;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Duration lockTimeout = waiting.lockTimeout();
        try (var cluster = clusters().open(option.required())) {
            return switch (cluster) {
                case ManagedCluster managed -> retire(managed);
                case AdoptedCluster adopted -> forget(adopted, lockTimeout);
            };
        }
    }

    private int forget(AdoptedCluster cluster, Duration lockTimeout)
            throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().forgetting();
        var active = service.isProtected(cluster);
        if (change.dryRun) {
            terminal.print(
                    new AdoptionOutcome(cluster.name(), false),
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
                service.forget(cluster, lockTimeout, caller()),
                output.format,
                _ ->
                        terminal.data(
                                "Cluster \"%s\"".formatted(cluster.name())
                                        + (active
                                                ? " forgotten; its backups remain"
                                                : " is already forgotten")));
        terminal.next(Subcommand.BACKUP_LIST.on(cluster.name()));
        return ExitCode.DONE;
    }

    private int retire(ManagedCluster cluster) throws IOException, InterruptedException {
        if (!services().takeover().mayRetire(cluster)) {
            throw ForgetService.stillManaged(cluster);
        }
        Terminal terminal = terminal();
        if (cluster.spec().hosts().stream().anyMatch(HostSpec::local)) {
            terminal.warning(
                    "members on this machine may read their certificates from this state; restart"
                            + " them with the new manager first");
        }
        if (change.dryRun) {
            terminal.print(
                    new AdoptionOutcome(cluster.name(), false),
                    output.format,
                    _ -> terminal.data("Would retire this manager. Nothing was changed."));
            return ExitCode.DONE;
        }
        terminal.confirm(change, "Retire this manager of cluster \"%s\"".formatted(cluster.name()));
        Path retired = services().takeover().retire(cluster);
        terminal.print(
                new AdoptionOutcome(cluster.name(), true),
                output.format,
                _ ->
                        terminal.data(
                                "Cluster \"%s\" forgotten; its members and backups are unchanged"
                                        .formatted(cluster.name())));
        terminal.remark(
                "%s still has private keys; delete it before you give up this machine"
                        .formatted(retired));
        return ExitCode.DONE;
    }
}
