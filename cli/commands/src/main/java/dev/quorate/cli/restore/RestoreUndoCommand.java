package dev.quorate.cli.restore;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.OverrideOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate restore undo`.
@Command(
        name = "undo",
        description = {
            "Return to the state before the last in-place restore",
            "This is another in-place restore: it saves the current state, discards the writes"
                    + " since the last restore and raises the revision again. The source is the"
                    + " quarantined data of the old members or the backups, whichever is newer."
        },
        footer = {
            "  quorate restore undo -c prod",
            "  quorate restore undo -c prod --dry-run",
            "  quorate restore undo -c prod --confirm prod"
        })
@OverrideOptions.Checks({
    SafetyCheck.UNREACHABLE_HOSTS,
    SafetyCheck.SILENT_MEMBERS,
    SafetyCheck.V2_KEYS,
    SafetyCheck.PREFLIGHT
})
public final class RestoreUndoCommand extends BaseCommand {
    @Mixin private InPlaceFlow flow;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = clusters().open(flow.option.required());
                var planner =
                        flow.planner(
                                services(),
                                cluster,
                                null,
                                caller(),
                                terminal,
                                spec.commandLine())) {

            return flow.execute(
                    services().inPlace().runFor(planner), planner.planUndo(), false, terminal);
        }
    }
}
