package dev.quorate.cli.command;

import dev.quorate.app.cluster.PauseService;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Mixin;

import java.io.IOException;

/// The base class of commands that pause or resume automatic repair. They do not take the cluster's
/// lock, and have no steps.
public abstract class PauseCommand extends BaseCommand {
    @Mixin private ConfirmOptions change;
    @Mixin private OutputOptions output;

    /// Confirms and applies a change to the pause settings, unless this is a dry run.
    protected final int execute(PauseService.Plan plan) throws IOException {
        var terminal = terminal();
        if (change.dryRun) {
            terminal.print(
                    plan.dryRun(),
                    output.format,
                    _ -> terminal.data("Would %s. Nothing was changed.".formatted(plan.action())));
        } else {
            terminal.confirm(change, PlanView.capitalized(plan.action()));
            terminal.print(
                    services().pauses().apply(plan, caller()),
                    output.format,
                    _ -> terminal.data(plan.outcome()));
        }
        return ExitCode.DONE;
    }
}
