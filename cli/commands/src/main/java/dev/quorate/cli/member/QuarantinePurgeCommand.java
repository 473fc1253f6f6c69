package dev.quorate.cli.member;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;

/// Implements `quorate member quarantine purge`.
@Command(
        name = "purge",
        description = {
            "Permanently delete quarantined member data",
            "The data may be the last copy, so check first that it is not needed. For data that was"
                    + " quarantined less than a day ago, you must type the cluster's name or pass"
                    + " --confirm; --yes is not enough."
        },
        footer = {
            "  quorate member quarantine purge h2 quarantine-20260101T120000Z-removed -c prod",
            "  quorate member quarantine purge h2 quarantine-20260101T120000Z-removed -c prod"
                    + " --confirm prod"
        })
public final class QuarantinePurgeCommand extends BaseCommand {

    @Parameters(index = "0", paramLabel = "HOST", description = "Host that has the data.")
    private String host = "";

    @Parameters(
            index = "1",
            paramLabel = "NAME",
            description = "Name from `quorate member quarantine list`.")
    private String name = "";

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Confirm by repeating the cluster's name.")
    private @Nullable String confirm;

    @Mixin private ClusterOption option;
    @Mixin private ConfirmOptions change;
    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var service = services().quarantine();
        Duration lockTimeout = waiting.lockTimeout();
        try (var cluster = clusters().openManaged(option.required())) {
            var plan = service.planPurge(cluster, host, name);
            if (change.dryRun) {
                service.requireExists(plan);
                terminal.data("Would delete %s on %s. Nothing was changed.".formatted(name, host));
                return ExitCode.DONE;
            }
            if (confirm != null || service.isRecent(plan)) {
                terminal.confirmByName(
                        change,
                        confirm,
                        cluster.name(),
                        "%s was quarantined less than a day ago and may be the last copy of the data, or of the last writes before a restore."
                                .formatted(name));
            } else {
                terminal.confirm(change, "Permanently delete %s on %s".formatted(name, host));
            }
            service.apply(plan, lockTimeout, caller());
            terminal.data("Deleted %s on %s".formatted(name, host));
        }
        return ExitCode.DONE;
    }
}
