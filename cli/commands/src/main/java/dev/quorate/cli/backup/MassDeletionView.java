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
                    burst.prefix());
        }
        return table;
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

    /// Returns the commands that undo the largest burst.
    ///
    /// @param options select the backups
    static Remedy undo(KeyHistoryService.Deletions found, String cluster, List<String> options) {
        Optional<DeletionBurst> largest = largest(found);
        if (largest.isEmpty()) {
            return Remedy.NONE;
        }
        DeletionBurst burst = largest.get();
        if (burst.prefix().length() <= 1 || !burst.overlapsKubernetes()) {
            boolean writes = burst.restoreKeys().steps().getFirst().arguments().contains("--into");
            String purpose =
                    writes
                            ? "restore only these keys"
                            : "list these keys; --into CLUSTER writes them";
            return burst.restoreAll().or(burst.restoreKeys().comment(purpose));
        }
        // An object becomes terminating some time before its key is deleted.
        Instant since = burst.from().minus(Duration.ofMinutes(15));
        return Subcommand.KUBE_DELETED
                .on(cluster)
                .withAll(options)
                .with("--since", Text.time(since))
                .comment("prints the kube restore command")
                .or(burst.restoreAll().comment("restore the whole cluster"));
    }

    private static Optional<DeletionBurst> largest(KeyHistoryService.Deletions found) {
        return found.items().stream().max(Comparator.comparingLong(DeletionBurst::keys));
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
