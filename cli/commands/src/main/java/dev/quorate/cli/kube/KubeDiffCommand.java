package dev.quorate.cli.kube;

import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Implements `quorate kube diff`.
@Command(
        name = "diff",
        description = {
            "Compare Kubernetes objects between two points",
            "Lists the objects that were created, updated or deleted between a --from option and"
                + " the target, which is the latest restorable point by default. Exits with code 3"
                + " if a changed value is unreadable or has unknown fields."
        },
        footer = {
            "  quorate kube diff cm,secret -c prod -n shop --from-time now-1h",
            "  quorate kube diff deployment/web -c prod -n shop --from-revision 5120 --to-revision"
                    + " 5300",
            "  quorate kube diff --from-file monday.db --against-file tuesday.db"
        })
public final class KubeDiffCommand extends ObjectCommand {
    @Parameters(paramLabel = "KINDS", arity = "0..1", description = KINDS_HELP)
    private @Nullable String objects;

    @ArgGroup(exclusive = true, multiplicity = "1")
    private Start start = new Start();

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable End end;

    @Mixin private FieldOptions fields;

    @Mixin private OutputOptions output;

    private @Nullable RestoreTarget first;

    static final class Start {
        @Option(
                names = "--from-revision",
                paramLabel = "R",
                description = "Start after revision R, or LINEAGE@R.")
        private @Nullable String revision;

        @Option(
                names = "--from-time",
                paramLabel = "TIME",
                description = "Start at this time, written as for --to-time.")
        private @Nullable String time;

        @Option(
                names = "--from-backup",
                paramLabel = "ID",
                description = "Start at the backup with this ID or ID prefix.")
        private String backup = "";

        @Option(
                names = "--from-file",
                paramLabel = "FILE",
                description = "Start at a snapshot file of any tool.")
        private @Nullable Path file;
    }

    static final class End extends TargetOptions {
        @Option(
                names = "--against-file",
                paramLabel = "FILE",
                description = "End at a snapshot file of any tool, instead of a backup.")
        private @Nullable Path file;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var service = service(objects, fields.presenter());
        var later = end();
        RestoreTarget earlier = start();
        first = earlier;
        if (earlier instanceof RestoreTarget.File && later instanceof RestoreTarget.File) {
            givenOptions().refuseBackupOptions();
        }
        var report =
                earlier instanceof RestoreTarget.File || later instanceof RestoreTarget.File
                        ? withKeys(
                                earlier,
                                "From",
                                from ->
                                        withKeys(
                                                later,
                                                "To",
                                                to -> withSavedKeys(service).diff(from, to)))
                        : withScope(
                                null,
                                scope -> {
                                    TrustedHistory stored =
                                            services().openHistory(scope, terminal());
                                    // Both points may need the same snapshot.
                                    try (var _ = scope.repository().reader().reuse().open()) {
                                        return withKeys(
                                                stored,
                                                earlier,
                                                "From",
                                                from ->
                                                        withKeys(
                                                                stored,
                                                                later,
                                                                "To",
                                                                to ->
                                                                        withSavedKeys(service)
                                                                                .diff(from, to)));
                                    }
                                });
        terminal()
                .print(
                        report,
                        output.format,
                        _ -> {
                            for (var item : report.items()) {
                                terminal().data(item.op() + "  " + item.key().text());
                                ObjectView.lines(item.changes(), output.format)
                                        .forEach(line -> terminal().data("          " + line));
                            }
                            if (report.items().isEmpty()) {
                                terminal().data("No differences found.");
                            }
                        });
        return finish(report);
    }

    @Override
    String revisionOption(RestoreTarget target) {
        return target.equals(first) ? "--from-revision" : "--to-revision";
    }

    private RestoreTarget start() {
        if (start.revision != null) {
            return TargetOptions.revision("--from-revision", start.revision, spec.commandLine());
        }
        if (start.time != null) {
            return TargetOptions.timed(
                    "--from-time", start.time, services().clock().instant(), spec.commandLine());
        }
        return start.file != null
                ? new RestoreTarget.File(start.file)
                : new RestoreTarget.Snapshot(start.backup);
    }

    private RestoreTarget end() {
        if (end == null) {
            return new RestoreTarget.Newest();
        }
        return end.file != null
                ? new RestoreTarget.File(end.file)
                : end.target(Optional.empty(), services().clock().instant(), spec.commandLine());
    }
}
