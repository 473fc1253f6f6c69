package dev.quorate.app.activity;

import static dev.quorate.app.ProgressListener.NONE;

import dev.quorate.KeyText;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.activity.RestoreAdvice.Changes;
import dev.quorate.app.activity.RestoreAdvice.Command;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.revert.RevertService;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.revert.RevertCommands;
import dev.quorate.restore.revert.RevertWindow;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Builds the `revert` and `kube revert` commands of a [RestoreAdvice] for a spike of puts or a
/// range of time.
final class RevertAdvisor {
    private final String cluster;
    private final KeyHistoryService history;
    private final RevertService reverts;

    RevertAdvisor(String cluster, KeyHistoryService history, RevertService reverts) {
        this.cluster = cluster;
        this.history = history;
        this.reverts = reverts;
    }

    /// Returns the command with its counts, or nothing if the backups show that no key has changed.
    ///
    /// @throws OperatorException if the command would refuse
    Optional<Command> counted(ChangeSelection selection, RevertWindow window)
            throws IOException, InterruptedException {
        RevertService.Survey survey = reverts.survey(selection, window, NONE);
        Optional<Changes> changes =
                survey.window().map(span -> new Changes(span, survey.keys(), survey.complete()));
        // The revisions that the backups have so far would revert less than was asked for.
        if (!survey.complete()) {
            return Optional.of(
                    new Command(describe(selection), uncounted(selection, window), changes));
        }
        return changes.map(_ -> new Command(describe(selection), survey.command(), changes));
    }

    static String describe(ChangeSelection selection) {
        String text = "Revert the changes to " + selection.keys().text();
        if (selection.excluded().isEmpty()) {
            return text;
        }
        return text
                + selection.excluded().stream()
                        .map(prefix -> KeyText.of(prefix.bytes()))
                        .collect(Collectors.joining(", ", ", except under ", ""));
    }

    /// Returns the command for a window as it was given, without reading the backups.
    Remedy uncounted(ChangeSelection selection, RevertWindow window) {
        return RevertCommands.of(cluster, selection).revert().withAll(window.arguments());
    }

    /// Returns the whole minutes of a spike.
    static RevertWindow minutes(Minute first, Minute last, Instant now) {
        Instant end = MinuteFile.startOf(last.number() + 1);
        return new RevertWindow.Times(first.start(), end.isAfter(now) ? now : end);
    }

    /// Returns a dry run for Kubernetes objects. Its plan needs the API server, so it has no
    /// counts.
    Remedy objects(ObjectScope scope, RevertWindow window) {
        return Subcommand.KUBE_REVERT
                .on(cluster)
                .withAll(scope.arguments())
                .withAll(window.arguments())
                .with("--dry-run");
    }

    /// Returns the bursts that stand out in a spike of puts, largest first.
    ///
    /// @param gaps receives the revisions that could not be searched
    List<WriteBurst> bursts(MinuteSpike spike, Consumer<TimelinePart.Missing> gaps)
            throws IOException, InterruptedException {
        Minute peak = spike.peak();
        // The counts of a minute give no steady rate if the archiver was stopped or catching up.
        List<Minute> baseline =
                spike.baseline().reversed().stream()
                        .takeWhile(each -> each.watched() && each.late() == 0)
                        .takeWhile(each ->
                                each.lineage().isEmpty() || each.lineage().equals(peak.lineage()))
                        .toList()
                        .reversed();
        return WriteBurst.find(
                baseline,
                spike.minutes(),
                peak,
                (first, last, changes) ->
                        history.read(
                                HistoryQuery.of(KeyScope.all()).revisions(first, last),
                                new LineageReader(spike.lineage(), changes, gaps),
                                NONE));
    }

    /// Passes on the history of one lineage. Another can have the same revisions.
    private record LineageReader(
            LineageId lineage, Consumer<KeyEvent> changes, Consumer<TimelinePart.Missing> gaps)
            implements HistoryVisitor {
        @Override
        public void startLineage(LineageHistory chapter) {}

        @Override
        public void change(KeyEvent change) {
            if (change.lineage().equals(lineage)) {
                changes.accept(change);
            }
        }

        @Override
        public void missing(TimelinePart.Missing gap) {
            if (gap.revisions().lineage().equals(lineage)) {
                gaps.accept(gap);
            }
        }
    }
}
