package dev.quorate.cli.backup;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "release",
        description = "Leave a held backup to the rules of retention again.",
        footer = "  quorate backup release 20260102T0304 -c dev")
public final class BackupReleaseCommand extends BaseCommand {
    @Parameters(paramLabel = "ID", description = "The backup; the beginning of its id will do.")
    private String id = "";

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var scope =
                BackupScope.required(app(), option.required(), store.address(spec.commandLine()))) {
            var cluster = scope.cluster().orElseThrow();
            scope.backups()
                    .refuseOthers(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            var backup = scope.find(id);
            var held = scope.backups().release(backup.manifest());
            if (output.format.document()) {
                terminal.data(
                        new Document().with("id", backup.id().toString()).with("held", false),
                        output.format);
            } else {
                terminal.data(
                        held
                                ? "%s is left to the rules of retention".formatted(backup.id())
                                : "%s was not held".formatted(backup.id()));
            }
            return ExitCode.DONE;
        }
    }
}
