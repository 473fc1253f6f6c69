package dev.quorate.cli.admin;

import dev.quorate.Text;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.state.StateHeader;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate state migrate`.
@Command(
        name = "migrate",
        description = {
            "Move the state to etcd, or back to files",
            "Copies specs, keys, records and journals, verifies the copy, and marks the source as"
                + " moved. Backups and the clusters are not changed. Stop every daemon first. An"
                + " etcd target uses the same credential variables as QUORATE_STATE. If the command"
                + " is interrupted, run it again."
        },
        footer = {
            "  quorate state migrate --to etcd://192.0.2.21:2379/quorate",
            "  quorate state migrate --to file:///var/lib/quorate"
        })
public final class StateMigrateCommand extends BaseCommand {
    @Option(
            names = "--to",
            required = true,
            paramLabel = "URL",
            description = "The new location: an etcd:// URL as in QUORATE_STATE, or file://DIR.")
    private String to = "";

    @Mixin private ConfirmOptions confirm;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().state();
        var plan = service.migrate(to, false, caller());
        plan.warnings().forEach(terminal::warning);
        var what =
                "the state of %s from %s to %s"
                        .formatted(
                                Text.count(plan.clusters().size(), "cluster"),
                                plan.from(),
                                plan.to());
        if (confirm.dryRun) {
            terminal.print(
                    plan,
                    output.format,
                    _ -> terminal.data("Would move %s. Nothing was changed.".formatted(what)));
            return ExitCode.DONE;
        }
        terminal.confirm(confirm, "Move " + what);
        terminal.print(
                service.migrate(to, true, caller()),
                output.format,
                _ -> terminal.data("Moved and verified " + what));
        terminal.next(StateHeader.select(plan.to()).comment("also for every daemon"));
        return ExitCode.DONE;
    }
}
