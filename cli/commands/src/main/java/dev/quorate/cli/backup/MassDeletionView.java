package dev.quorate.cli.backup;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.cli.output.Table;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Formats bursts of deletions as text.
final class MassDeletionView {
    private static final int OTHER_COMMANDS_MAX = 3;

    /// Of two equal bursts, the later has the newer values.
    private static final Comparator<DeletionBurst> BY_IMPORTANCE =
            Comparator.comparing((DeletionBurst burst) -> !burst.routine())
                    .thenComparingLong(DeletionBurst::keys)
                    .thenComparing(DeletionBurst::until)
                    .thenComparingLong(DeletionBurst::lastRevision);

    private MassDeletionView() {}

    static Table table(KeyHistoryService.Deletions found) {
        var table = new Table("DELETIONS", "FIRST REV", "LAST REV", "TIME", "DURATION", "PREFIX");
        for (var burst : found.items()) {
            table.row(
                    Text.number(burst.keys()),
                    Long.toString(burst.firstRevision()),
                    Long.toString(burst.lastRevision()),
                    burst.timed()
                            ? Text.exactTime(burst.from())
                            : "≤" + Text.exactTime(burst.until()),
                    burst.timed() ? Text.seconds(burst.duration()) : "",
                    keys(burst));
        }
        return table;
    }

    private static String keys(DeletionBurst burst) {
        String keys = burst.prefix().isEmpty() ? "''" : burst.prefix();
        if (!burst.excluded().isEmpty()) {
            keys += " except " + String.join(", ", burst.excluded());
        }
        return burst.routine() ? keys + " (routine)" : keys;
    }

    /// Returns warnings, and a summary of the largest burst.
    static List<String> notes(KeyHistoryService.Deletions found) {
        var notes = new ArrayList<String>();
        for (var gap : found.gaps()) {
            var revisions = gap.revisions();
            notes.add(
                    "warning: cannot search %s: %s"
                            .formatted(
                                    revisions.text(found.severalLineages()),
                                    Text.printable(String.join("; ", gap.reasons()))));
        }
        if (found.omitted() > 0) {
            notes.add(
                    Text.count(found.omitted(), "smaller burst")
                            + " not shown. Increase --limit to see more.");
        }
        largest(found).map(MassDeletionView::summary).ifPresent(notes::add);
        return notes;
    }

    /// Returns the commands that undo the largest burst, and the reverts of the next largest.
    ///
    /// @param options select the backups
    static Remedy undo(KeyHistoryService.Deletions found, String cluster, List<String> options) {
        Optional<DeletionBurst> largest = largest(found);
        if (largest.isEmpty()) {
            return Remedy.NONE;
        }
        DeletionBurst burst = largest.get();
        Remedy wholeCluster = burst.restoreAll().comment("restore the whole cluster");
        if (!burst.kubernetes()) {
            Remedy series = undoSeries(found);
            return (series.isEmpty() ? undoKeys(burst) : series.or(undoKeys(burst)))
                    .or(otherReverts(found, burst))
                    .or(wholeCluster);
        }
        // An object becomes terminating some time before its key is deleted.
        Instant since = burst.from().minus(Duration.ofMinutes(15));
        return Subcommand.KUBE_DELETED
                .on(cluster)
                .withAll(options)
                .with("--since", Text.time(since))
                .comment("prints the command that undoes it")
                .or(otherReverts(found, burst))
                .or(wholeCluster);
    }

    /// Covers a script that has more bursts than get a command. It may include others' deletions,
    /// so it only plans.
    private static Remedy undoSeries(KeyHistoryService.Deletions found) {
        Optional<KeyHistoryService.Series> series =
                found.series().filter(one -> one.bursts() > 1 + OTHER_COMMANDS_MAX);
        if (series.isEmpty() || series.get().all().revert().isEmpty()) {
            return Remedy.NONE;
        }
        return series.get()
                .all()
                .revert()
                .get()
                .with("--dry-run")
                .comment(
                        "plan the undo of %d bursts in quick succession"
                                .formatted(series.get().bursts()));
    }

    private static Remedy undoKeys(DeletionBurst burst) {
        if (burst.revert().isPresent()) {
            return burst.revert().get().comment("undo " + Text.count(burst.keys(), "deletion"));
        }
        boolean writes = burst.restoreKeys().steps().getFirst().arguments().contains("--into");
        return burst.restoreKeys()
                .comment(
                        writes
                                ? "copy these keys as they were at that revision"
                                : "list these keys; --into CLUSTER writes them");
    }

    private static Remedy otherReverts(KeyHistoryService.Deletions found, DeletionBurst largest) {
        return found.items().stream()
                .filter(burst ->
                        !burst.equals(largest) && !burst.routine() && burst.revert().isPresent())
                .sorted(BY_IMPORTANCE.reversed())
                .limit(OTHER_COMMANDS_MAX)
                .map(MassDeletionView::undoKeys)
                .reduce(Remedy.NONE, Remedy::or);
    }

    private static Optional<DeletionBurst> largest(KeyHistoryService.Deletions found) {
        return found.items().stream().max(BY_IMPORTANCE);
    }

    private static String summary(DeletionBurst burst) {
        if (burst.keys() == 1) {
            return "Key %s was deleted at revision %d and still exists at revision %d"
                    .formatted(burst.prefix(), burst.firstRevision(), burst.revisionBefore());
        }
        return "%s deletions%s%s (%s); the last revision before them is %d"
                .formatted(
                        Text.number(burst.keys()),
                        burst.prefix().isEmpty() ? "" : " under " + burst.prefix(),
                        burst.timed() ? " in " + Text.seconds(burst.duration()) : "",
                        RevisionRange.text(burst.firstRevision(), burst.lastRevision()),
                        burst.revisionBefore());
    }
}
