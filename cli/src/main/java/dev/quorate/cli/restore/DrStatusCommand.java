package dev.quorate.cli.restore;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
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
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

@Command(
        name = "status",
        description = {
            "Show the last drills: when, what came of them, and how long a restore took.",
            "Exit code 3 when there was none, or the last one failed."
        },
        footer = "  quorate dr status -c dev")
public final class DrStatusCommand extends BaseCommand {
    @Option(names = "--last", paramLabel = "N", description = "So many drills (default: 10).")
    private int last = 10;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        if (last < 1) {
            throw usageError("--last needs at least 1");
        }
        var terminal = terminal();
        try (var scope = BackupScope.named(app(), option.name, store.address(spec.commandLine()))) {
            scope.tellTrust(terminal);
            var drills =
                    scope.trusted().isEmpty()
                            ? List.<DrillRecord>of()
                            : DrillRecords.open(scope.store(), scope.name())
                                    .newest(scope.trusted().get(), last);
            var now = app().clock().instant();
            if (output.format.document()) {
                terminal.data(document(drills, now), output.format);
            } else {
                show(terminal, scope, drills, now);
            }
            return !drills.isEmpty() && drills.getFirst().passed()
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        }
    }

    private static Document document(List<DrillRecord> drills, Instant now) {
        return Document.items(
                        drills.stream().map(drill -> new DrillView(drill).document()).toList())
                .with(
                        "lastAgeSeconds",
                        drills.isEmpty()
                                ? null
                                : Duration.between(drills.getFirst().at(), now).toSeconds());
    }

    private void show(Terminal terminal, BackupScope scope, List<DrillRecord> drills, Instant now) {
        if (drills.isEmpty()) {
            terminal.data("no drill of %s yet".formatted(scope.name()));
            if (scope.cluster().isPresent()) {
                terminal.note(store.completed("next:  quorate dr drill -c " + scope.name()));
            }
            return;
        }
        var newest = drills.getFirst();
        terminal.data(
                "last drill %s ago: %s, recovery time %s"
                        .formatted(
                                Text.age(Duration.between(newest.at(), now)),
                                newest.passed()
                                        ? "passed"
                                        : "FAILED: " + Text.printable(newest.problem().orElse("")),
                                new DrillView(newest).phases()));
        var table =
                new Table("AT", "RESULT", "TIME", "REVISION", "KEYS", "MEMBERS", "BASE", "TARGET");
        for (var drill : drills) {
            table.row(
                    Text.time(drill.at()),
                    drill.passed() ? "passed" : "failed",
                    Text.seconds(drill.took().total()),
                    Long.toString(drill.revision()),
                    Text.number(drill.keys()),
                    Integer.toString(drill.members()),
                    drill.base().toString(),
                    drill.target());
        }
        terminal.data(table);
    }
}
