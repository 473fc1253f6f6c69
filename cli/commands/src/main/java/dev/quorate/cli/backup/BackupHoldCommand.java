package dev.quorate.cli.backup;

import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Exempts a backup from retention.
@Command(
        name = "hold",
        description = {
            "Protect a backup from pruning until it is released",
            "The hold covers only the snapshot, not the changes that were archived after it. A"
                    + " named backup keeps its name, and its hold no longer expires."
        },
        footer = {
            "  quorate backup hold 20260102T0304 -c prod",
            "  quorate backup hold 20260102T0304 -c prod --reason 'before the migration'"
        })
public final class BackupHoldCommand extends RepositoryChangeCommand {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id = "";

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to store with the hold.")
    private String reason = "";

    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var scope = openForWriting()) {
            var hold = services().backups(scope).hold(id, reason);
            var text = "Backup %s is held and will not be pruned".formatted(hold.id());
            terminal().print(hold, output.format, _ -> terminal().data(text));
            return ExitCode.DONE;
        }
    }
}
