package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.kube.ChangeReport;
import dev.quorate.app.kube.ChangeReport.Version;
import dev.quorate.app.kube.ObjectHistoryService;
import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.kube.ReportItems;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.RowStream;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Implements `quorate kube history`.
@Command(
        name = "history",
        description = {
            "Show every change to a Kubernetes object",
            "Lists each write with its writer and the fields that it changed. The updates of"
                + " controllers are only counted. Exits with code 3 if the history has a gap, or if"
                + " a value is unreadable or has unknown fields."
        },
        footer = {
            "  quorate kube history deployment/web -c prod -n shop",
            "  quorate kube history configmap/settings -c prod -n shop --since now-2h -o wide"
        })
public final class KubeHistoryCommand extends ObjectCommand {
    @Parameters(paramLabel = "KIND/NAME", description = KIND_HELP + ", and the object's name.")
    private String object = "";

    @Option(
            names = "--from-file",
            paramLabel = "FILE",
            description =
                    "Read the revisions that a snapshot file contains, instead of the backups.")
    private @Nullable Path file;

    @Mixin private HistoryRangeOptions range;
    @Mixin private FieldOptions fields;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (file != null) {
            givenOptions().refuseBackupOptions();
        }
        ObjectQuery query = query(requireName(object), fields.presenter());
        HistoryQuery window =
                range.query(KeyScope.all(), services().clock().instant(), spec.commandLine());
        RowStream rows = terminal().rows("REVISION", "TIME", "OP", "WRITER", "CHANGE");
        var printer =
                new ReportPrinter<Version>(
                        terminal(), output.format, version -> print(rows, version));
        ChangeReport report =
                printer.print(items -> withScope(file, scope -> read(scope, query, window, items)));
        printer.endTable(rows, "No changes found for %s.".formatted(query.filter().text()));
        printer.printLeftOut(report);
        return finish(report.warnings());
    }

    private ChangeReport read(
            BackupScope scope, ObjectQuery query, HistoryQuery window, ReportItems<Version> items)
            throws IOException, InterruptedException {
        markIfUnverified(scope);
        ObjectHistoryService service =
                services()
                        .objectHistory(
                                withSavedKeys(query), services().openHistory(scope, terminal()));
        return file == null
                ? service.history(window, items, terminal())
                : service.historyOfFile(window, items, terminal());
    }

    private void print(RowStream rows, Version version) {
        for (String line : lines(version)) {
            rows.row(
                    Long.toString(version.revision()),
                    (version.timed() ? "" : "≤") + Text.exactTime(version.time()),
                    version.op(),
                    version.writer().orElse(""),
                    line);
        }
    }

    private List<String> lines(Version version) {
        if (version.changes().isEmpty()) {
            return List.of(
                    version.op().equals("update") ? "(no readable version to compare with)" : "");
        }
        List<String> lines = ObjectView.lines(version.changes().get(), output.format);
        return lines.isEmpty() ? List.of("(no field changed)") : lines;
    }
}
