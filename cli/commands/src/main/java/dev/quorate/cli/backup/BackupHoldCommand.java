package dev.quorate.cli.backup;

import dev.quorate.cli.option.YesOption;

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
                    + " named backup keeps its name, and its hold no longer expires.",
            "The hold is placed in the primary and the secondary store. The exit code is 3 if the"
                    + " other store cannot be reached."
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
            String result =
                    hold.missed().isEmpty()
                            ? "and will not be pruned"
                            : "only in " + scope.address();
            String text = "Backup %s is held %s".formatted(hold.id(), result);
            terminal().print(hold, output.format, _ -> terminal().data(text));
            return reportMissed(hold.missed());
        }
    }
}
