package dev.quorate.cli.backup;

import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
public final class BackupReleaseCommand extends RepositoryChangeCommand {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id = "";

    @Mixin private ConfirmOptions confirm;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var scope = openForWriting()) {
            var service = services().backups(scope);
            var backup = service.find(id);
            if (backup.held()) {
                terminal()
                        .note(
                                "Backup %s (revision %d) may have writes that exist nowhere else. Once it is released, retention can delete it."
                                        .formatted(backup.id(), backup.origin().revision()));
            }
            backup.hold()
                    .flatMap(HoldTerms::name)
                    .ifPresent(name ->
                            terminal()
                                    .note(
                                            "The release also removes its name, '%s'."
                                                    .formatted(name)));
            if (confirm.dryRun) {
                terminal()
                        .print(backup, output.format, _ -> terminal().data("Nothing was changed."));
                return ExitCode.DONE;
            }
            if (backup.held()) {
                terminal().confirm(confirm, "Release backup " + backup.id());
            }
            var hold = service.release(backup.id().toString());
            var text =
                    "Backup "
                            + hold.id()
                            + (hold.wasHeld()
                                    ? " is released; the retention policy applies again"
                                    : " was not held");
            terminal().print(hold, output.format, _ -> terminal().data(text));
            return reportMissed(hold.missed());
        }
    }
}
