package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Table;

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
            "Lists each write with the fields that it changed. Exits with code 3 if the history has"
                    + " a gap, or if a value is unreadable or has unknown fields."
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
        var service = service(requireName(object), fields.presenter());
        var query = range.query(KeyScope.all(), services().clock().instant(), spec.commandLine());
        var report =
                withScope(
                        file,
                        scope -> {
                            markIfUnverified(scope);
                            TrustedHistory stored = services().openHistory(scope, terminal());
                            return file == null
                                    ? withSavedKeys(service).history(stored, query, terminal())
                                    : service.historyOfFile(stored, query, terminal());
                        });
        terminal()
                .print(
                        report,
                        output.format,
                        _ -> {
                            var table = new Table("REVISION", "TIME", "OP", "CHANGE");
                            for (var version : report.items()) {
                                var lines =
                                        version.changes()
                                                .map(changes ->
                                                        changes.isEmpty()
                                                                ? List.of(
                                                                        "(only status or"
                                                                                + " server-assigned"
                                                                                + " metadata)")
                                                                : ObjectView.lines(
                                                                        changes, output.format))
                                                .orElse(
                                                        List.of(
                                                                version.op().equals("update")
                                                                        ? "(no readable version to"
                                                                                + " compare with)"
                                                                        : ""));
                                for (var line : lines) {
                                    table.row(
                                            Long.toString(version.revision()),
                                            (version.timed() ? "" : "≤")
                                                    + Text.exactTime(version.time()),
                                            version.op(),
                                            line);
                                }
                            }
                            terminal()
                                    .data(
                                            table,
                                            "No changes found for %s."
                                                    .formatted(service.filterText()));
                        });
        return finish(report);
    }
}
