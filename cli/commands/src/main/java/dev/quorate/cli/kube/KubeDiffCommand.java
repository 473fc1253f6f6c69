package dev.quorate.cli.kube;

import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ChangeReport;
import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.kube.ChangeReport.WrittenField;
import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.kube.ReportItems;
import dev.quorate.app.restore.KeyPoint;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.RevisionsOption;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.RevertWindow;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/// Implements `quorate kube diff`.
@Command(
        name = "diff",
        description = {
            "Compare Kubernetes objects between two points",
            "Lists the objects that were created, updated or deleted in a window, or between a"
                    + " --from option and the target, with their writers. The end is the latest"
                    + " restorable point by default. The work of controllers is only counted. Exits"
                    + " with code 3 if a changed value is unreadable or has unknown fields."
        },
        footer = {
            "  quorate kube diff cm,secret -c prod -n shop --since now-20m --until now-15m",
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
                names = "--since",
                paramLabel = "TIME",
                description =
                        "Start of the window, with a time zone: '2026-01-02 03:04 UTC' or now-15m.")
        private @Nullable String since;

        @Option(
                names = "--revisions",
                paramLabel = "FIRST-LAST",
                converter = RevisionsOption.class,
                description =
                        "The window as revisions, both included. One revision and"
                                + " LINEAGE@FIRST-LAST are valid too.")
        private RevertWindow.@Nullable Revisions revisions;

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
                description = "Start at the backup with this ID, ID prefix or name.")
        private String backup = "";

        @Option(
                names = "--from-file",
                paramLabel = "FILE",
                description = "Start at a snapshot file of any tool.")
        private @Nullable Path file;
    }

    static final class End extends TargetOptions {
        @Option(names = "--until", paramLabel = "TIME", description = "End of the window, or now.")
        private @Nullable String until;

        @Option(
                names = "--against-file",
                paramLabel = "FILE",
                description = "End at a snapshot file of any tool, instead of a backup.")
        private @Nullable Path file;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectQuery query = query(objects, fields.presenter());
        Instant now = services().clock().instant();
        RestoreTarget later = end(now);
        RestoreTarget earlier = start(now);
        first = earlier;
        requireOrderedWindow(earlier, later);
        if (earlier instanceof RestoreTarget.File && later instanceof RestoreTarget.File) {
            givenOptions().refuseBackupOptions();
        }
        boolean withFile =
                earlier instanceof RestoreTarget.File || later instanceof RestoreTarget.File;
        var printer = new ReportPrinter<Difference>(terminal(), output.format, this::print);
        ChangeReport report =
                printer.print(items ->
                        withFile
                                ? compareWithFile(query, earlier, later, items)
                                : withScope(
                                        null,
                                        scope ->
                                                compareInBackups(
                                                        scope, query, earlier, later, items)));
        printer.endText("No differences found.");
        printer.printLeftOut(report);
        return finish(report.warnings());
    }

    private ChangeReport compareWithFile(
            ObjectQuery query,
            RestoreTarget earlier,
            RestoreTarget later,
            ReportItems<Difference> items)
            throws IOException, InterruptedException {
        return withKeys(
                query,
                earlier,
                "From",
                from ->
                        withKeys(
                                query,
                                later,
                                "To",
                                to ->
                                        services()
                                                .objectDiffs(withSavedKeys(query))
                                                .diff(from, to, items)));
    }

    private ChangeReport compareInBackups(
            BackupScope scope,
            ObjectQuery query,
            RestoreTarget earlier,
            RestoreTarget later,
            ReportItems<Difference> items)
            throws IOException, InterruptedException {
        TrustedHistory stored = services().openHistory(scope, terminal());
        try (var _ = stored.reuseDownloads()) {
            KeyPoint from = resolve(stored, earlier, "From");
            KeyPoint to = resolve(stored, later, "To");
            return services()
                    .objectDiffs(withSavedKeys(query))
                    .diff(stored, from, to, items, terminal());
        }
    }

    private void print(Difference item) {
        String writers =
                item.writers().isEmpty() ? "" : ", by " + String.join(", ", item.writers());
        var text = new StringJoiner("\n");
        text.add(Text.printable(item.op() + "  " + item.key().text() + writers));
        for (WrittenField field : item.changes()) {
            for (String line : ObjectView.lines(List.of(field.change()), output.format)) {
                text.add("          " + line + writerRemark(item, field));
            }
        }
        terminal().data(text.toString());
    }

    /// Names the writer of a field, unless the object's line has already done so.
    private static String writerRemark(Difference object, WrittenField field) {
        if (object.writers().equals(field.writer().stream().toList())) {
            return "";
        }
        return field.writer()
                .map(name -> "  (by " + Text.printable(name) + ")")
                .orElse("  (no writer)");
    }

    @Override
    Remedy remedyFor(RestoreTarget target, Remedy remedy) {
        boolean isStart = target.equals(first);
        Remedy renamed = isStart ? remedy.renaming("--to-revision", "--from-revision") : remedy;
        if (start.revisions == null) {
            return renamed;
        }
        // One option has named both ends, so a command that replaces one must add the other.
        Instant now = services().clock().instant();
        List<String> otherEnd =
                isStart
                        ? List.of("--to-revision", end(now).requested())
                        : List.of("--from-revision", start(now).requested());
        return renamed.steps().stream()
                .map(step ->
                        new Remedy(List.of(step))
                                .withAll(replacesAnEnd(step) ? otherEnd : List.of()))
                .collect(Remedy.inOrder());
    }

    private static boolean replacesAnEnd(RemedyStep step) {
        return step.kind() == RemedyStep.Kind.REPEAT
                && (step.arguments().contains("--from-revision")
                        || step.arguments().contains("--to-revision"));
    }

    private void requireOrderedWindow(RestoreTarget earlier, RestoreTarget later) {
        if (start.since != null && later.time().isBefore(earlier.time())) {
            throw usageError(
                    "the window ends at %s, before --since %s"
                            .formatted(Text.time(later.time()), start.since));
        }
    }

    /// As in a revert, a change at exactly either end of a window is inside it.
    private RestoreTarget start(Instant now) {
        if (start.revisions != null) {
            // Revision 1 is the empty cluster.
            return new RestoreTarget.Revision(
                    Math.max(1, start.revisions.first() - 1), start.revisions.lineage());
        }
        if (start.since != null) {
            Instant since = TargetOptions.time("--since", start.since, now, spec.commandLine());
            return new RestoreTarget.Time(
                    since.minusNanos(1), start.since, RestoreTarget.Reading.EARLIEST);
        }
        if (start.revision != null) {
            return TargetOptions.revision("--from-revision", start.revision, spec.commandLine());
        }
        if (start.time != null) {
            return TargetOptions.timed("--from-time", start.time, now, spec.commandLine());
        }
        return start.file != null
                ? new RestoreTarget.File(start.file)
                : new RestoreTarget.Snapshot(start.backup);
    }

    private RestoreTarget end(Instant now) {
        if (start.revisions != null) {
            if (end != null) {
                throw usageError(
                        "--revisions names both ends, and cannot be used with another end");
            }
            return new RestoreTarget.Revision(start.revisions.last(), start.revisions.lineage());
        }
        if (end == null) {
            return new RestoreTarget.Newest();
        }
        if (end.until != null) {
            return until(end.until, now);
        }
        return end.file != null
                ? new RestoreTarget.File(end.file)
                : end.target(Optional.empty(), now, spec.commandLine());
    }

    private RestoreTarget until(String text, Instant now) {
        Instant until = TargetOptions.time("--until", text, now, spec.commandLine());
        if (until.equals(now)) {
            return new RestoreTarget.Newest();
        }
        // Output shows the time of a change to the millisecond, and the archive has finer ones.
        return new RestoreTarget.Time(
                until.truncatedTo(ChronoUnit.MILLIS).plusNanos(999_999),
                text,
                RestoreTarget.Reading.LATEST);
    }
}
