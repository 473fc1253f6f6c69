package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "window",
        description = {
            "Show which revisions can be brought back, and which between them cannot, as the store"
                    + " has them.",
            "A range begins where the history of its first snapshot does."
        },
        footer = "  quorate backup window -c dev")
public final class BackupWindowCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var scope = BackupScope.named(app(), option.name, store.address(spec.commandLine()))) {
            scope.tellTrust(terminal);
            LogCatalog log;
            RecoveryWindow window;
            try (var _ = terminal.task("reading what the store has")) {
                log = scope.log().catalogue();
                window = RecoveryWindow.of(scope.catalogue(), log, scope.trusted().orElseThrow());
            }
            if (output.format.document()) {
                terminal.data(document(window, log), output.format);
            } else {
                show(window, terminal);
            }
            log.unusable()
                    .forEach(object ->
                            terminal.note(
                                    "not usable: %s %s"
                                            .formatted(
                                                    object.key(),
                                                    Text.printable(object.reason()))));
            return log.alarming().isEmpty() && window.holes().stream().allMatch(Hole::intended)
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        }
    }

    private static void show(RecoveryWindow window, Terminal terminal) {
        var table = new Table("FIRST", "LAST", "UNTIL", "SNAPSHOTS", "LINEAGE");
        for (var range : window.ranges()) {
            table.row(
                    Long.toString(range.first()),
                    Long.toString(range.last()),
                    Text.time(range.until()),
                    Integer.toString(range.bases().size()),
                    range.lineage().text());
        }
        terminal.data(table);
        for (var hole : window.holes().stream().filter(at -> !at.intended()).toList()) {
            terminal.note(
                    "gap: revisions %d to %d: %s"
                            .formatted(
                                    hole.first(),
                                    hole.last(),
                                    hole.reasons().isEmpty()
                                            ? "segments are missing in the store"
                                            : String.join("; ", hole.reasons())));
        }
    }

    private static Document document(RecoveryWindow window, LogCatalog log) {
        return Document.items(
                        window.ranges().stream()
                                .map(range ->
                                        new Document()
                                                .with("lineage", range.lineage().text())
                                                .with("firstRevision", range.first())
                                                .with("lastRevision", range.last())
                                                .with("until", range.until().toString())
                                                .with("snapshots", range.bases()))
                                .toList())
                .with(
                        "gaps",
                        window.holes().stream()
                                .map(hole ->
                                        new Document()
                                                .with("lineage", hole.lineage().text())
                                                .with("firstRevision", hole.first())
                                                .with("lastRevision", hole.last())
                                                .with("reasons", hole.reasons())
                                                .fields())
                                .toList())
                .with(
                        "unusable",
                        log.unusable().stream()
                                .map(object ->
                                        new Document()
                                                .with("object", object.key().text())
                                                .with("reason", object.reason())
                                                .fields())
                                .toList());
    }
}
