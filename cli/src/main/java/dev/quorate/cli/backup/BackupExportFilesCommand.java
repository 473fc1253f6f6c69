package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

/// Exports the control plane files from the escrow.
@Command(
        name = "export-files",
        description = {
            "Export the saved files of kubeadm, k3s or RKE2 nodes",
            "Writes each saved version of each node as a tar file with mode 0600. For k3s and RKE2,"
                + " a version has the server token and the configuration of its time. Requires the"
                + " identity of an escrow recipient."
        },
        footer = "  quorate backup export-files -c prod --to-dir saved --identity recovery.txt")
public final class BackupExportFilesCommand extends RepositoryCommand {
    @Option(
            names = "--to-dir",
            paramLabel = "DIR",
            required = true,
            description = "Directory for the tar files. It is created if necessary.")
    private Path directory;

    @Mixin private IdentityOption identity;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        try (var scope = openTrusted().withIdentities(identity.identities())) {
            ControlPlaneBackup.FileExport export =
                    ControlPlaneBackup.export(scope, directory.toAbsolutePath().normalize());
            terminal().print(export, output.format, this::print);
            export.skipped()
                    .forEach(reason -> terminal().warning("the export is incomplete: " + reason));
            return export.skipped().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void print(ControlPlaneBackup.FileExport export) {
        for (ControlPlaneBackup.ExportedFiles version : export.versions()) {
            terminal()
                    .data(
                            "Exported node %s as of %s to %s"
                                    .formatted(
                                            version.node(),
                                            Text.time(version.savedAt()),
                                            version.file()));
            version.changed()
                    .forEach(path -> terminal().data("  changed: " + Text.printable(path)));
        }
    }
}
