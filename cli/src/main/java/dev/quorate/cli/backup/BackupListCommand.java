package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the backups of a cluster, the oldest first, as the store has them.",
            "The cluster may be destroyed, or known to the store alone."
        },
        footer = "  quorate backup list -c dev -o wide")
public final class BackupListCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var scope = BackupScope.named(app(), option.name, store.address(spec.commandLine()))) {
            scope.tellTrust(terminal);
            Catalog catalogue;
            try (var _ = terminal.task("reading what the store has")) {
                catalogue = scope.catalogue();
            }
            var views =
                    catalogue.backups().stream()
                            .map(backup -> new BackupView(backup, scope))
                            .toList();
            if (output.format.document()) {
                terminal.data(
                        Document.items(views.stream().map(BackupView::document).toList()),
                        output.format);
            } else {
                var wide = output.format == Format.WIDE;
                var table = BackupView.table(wide);
                views.forEach(view -> view.addTo(table, wide, app().clock().instant()));
                terminal.data(table);
            }
            catalogue
                    .unreadable()
                    .forEach(object ->
                            terminal.note(
                                    "not usable: %s: %s"
                                            .formatted(
                                                    object.object(),
                                                    Text.printable(object.reason()))));
            if (!catalogue.orphans().isEmpty()) {
                terminal.note(
                        "%d objects without a manifest: of a backup that is under way or was cut off"
                                .formatted(catalogue.orphans().size()));
            }
            return catalogue.unreadable().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }
}
