package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "hold",
        description = {
            "Keep a backup whatever the rules of retention say, until it is released.",
            "Changes that were archived after it are not kept by that."
        },
        footer = "  quorate backup hold 20260102T0304 --reason \"before the migration\" -c dev")
public final class BackupHoldCommand extends BaseCommand {
    @Parameters(paramLabel = "ID", description = "The backup; the beginning of its id will do.")
    private String id = "";

    @Option(names = "--reason", paramLabel = "TEXT", description = "Why, for the one who finds it.")
    private String reason = "";

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var scope =
                BackupScope.required(app(), option.required(), store.address(spec.commandLine()))) {
            var cluster = scope.cluster().orElseThrow();
            scope.backups()
                    .refuseOthers(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            var backup = scope.find(id);
            scope.backups().hold(backup.manifest(), Text.printable(reason), cluster.pki().signer());
            if (output.format.document()) {
                terminal.data(
                        new Document().with("id", backup.id().toString()).with("held", true),
                        output.format);
            } else {
                terminal.data("%s stays until it is released".formatted(backup.id()));
            }
            return ExitCode.DONE;
        }
    }
}
