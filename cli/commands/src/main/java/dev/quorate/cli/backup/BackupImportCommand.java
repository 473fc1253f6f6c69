package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.option.YesOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

/// Adds a snapshot file to a cluster's backups.
@Command(
        name = "import",
        description = {
            "Add a snapshot file of another tool to the backups",
            "Verifies the file and stores it like a backup, with its own lineage and a hold. It is"
                    + " restored only with --to-backup ID, and never counts as the cluster's latest"
                    + " backup. The cluster does not need to be running."
        },
        footer = {
            "  quorate backup import snapshot.db -c prod",
            "  quorate backup import etcd-snapshot-node1-1767323045.zip -c prod"
        })
public final class BackupImportCommand extends RepositoryChangeCommand {
    @Parameters(paramLabel = "FILE", description = "A file that quorate snapshot verify accepts.")
    private Path file = Path.of("");

    @Mixin private WaitOptions waiting;

    @Mixin private NoEncryptionOption noEncryption;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var _ =
                        terminal.interruptible(
                                "The import may be incomplete. Existing backups are unchanged.");
                var scope = openForWriting()) {
            noEncryption.applyTo(scope);
            var imported =
                    SnapshotFileService.importInto(
                            scope, file, "", caller(), waiting.lockTimeout(), terminal);
            var backup = imported.backup();
            if (!imported.checksumVerified()) {
                terminal.warning(SnapshotFileService.NO_CHECKSUM);
            }
            terminal.print(
                    imported,
                    output.format,
                    _ -> {
                        terminal.data(
                                "Backup %s %s: revision %d, %s, held"
                                        .formatted(
                                                backup.id(),
                                                imported.created()
                                                        ? "imported"
                                                        : "was already imported",
                                                backup.origin().revision(),
                                                Text.count(backup.contents().keys(), "key")));
                        terminal.data("  " + backup.location());
                        suggestRestore(scope.name(), backup.id());
                    });
            return reportMissed(imported.missedHold());
        }
    }
}
