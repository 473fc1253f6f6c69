package dev.quorate.cli.backup;

import dev.quorate.app.backup.BackupService;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Removes the hold from a backup.
@Command(
        name = "release",
        description = "Release a held backup so that it can be pruned",
        footer = {
            "  quorate backup release 20260102T0304 -c prod",
            "  quorate backup release 20260102T0304 -c prod --store s3://etcd-backups"
        })
public final class BackupReleaseCommand extends RepositoryCommand {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id = "";

    @Override
    public Integer call() throws IOException {
        try (var scope = openForWriting()) {
            var hold = new BackupService(app(), scope).release(id);
            var text =
                    "Backup "
                            + hold.id()
                            + (hold.wasHeld()
                                    ? " is released; the retention policy applies again"
                                    : " was not held");
            terminal().print(hold, output.format, _ -> terminal().data(text));
            return ExitCode.DONE;
        }
    }
}
