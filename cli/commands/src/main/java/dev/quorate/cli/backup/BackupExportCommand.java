package dev.quorate.cli.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupService;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Exports a backup as an etcd snapshot file.
@Command(
        name = "export",
        description = {
            "Export a backup as an etcd snapshot file",
            "The file can be restored with etcdutl (etcdctl for etcd 3.4). It is created only after"
                    + " verification, and with mode 0600 because it contains all keys and values."
        },
        footer = {
            "  quorate backup export 20260102T0304 -c prod --to-file prod.db",
            "  quorate backup export 20260102T0304 -c prod --to-file prod.db --identity key.txt"
        })
public final class BackupExportCommand extends RepositoryCommand {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id = "";

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            required = true,
            description = "File to create. It must not exist.")
    private Path file;

    @Mixin private IdentityOption identity;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var target = file.toAbsolutePath().normalize();
        if (Files.exists(target)) {
            throw ErrorCode.FILE_EXISTS.error(
                    target + " already exists", Remedy.check("choose another path for --to-file"));
        }
        try (var scope = openTrusted().withIdentities(identity.identities())) {
            var exported = services().backups(scope).export(id, target, terminal());
            terminal().print(exported, output.format, this::print);
            return ExitCode.DONE;
        }
    }

    private void print(BackupService.Exported exported) {
        terminal()
                .data(
                        "Exported revision %d to %s (%s, structure verified)"
                                .formatted(
                                        exported.backup().origin().revision(),
                                        exported.file(),
                                        Text.size(exported.bytes())));
    }
}
