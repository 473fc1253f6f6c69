package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.Revisions;
import dev.quorate.cli.output.Table;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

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

    /// Returns warnings, a summary of the largest burst, and the commands that undo it.
    ///
    /// @param source the options that select the backups
    static List<String> notes(KeyHistoryService.Deletions found, String source) {
        var notes = new ArrayList<String>();
        for (var gap : found.gaps()) {
            var revisions = new Revisions(gap.lineage(), gap.firstRevision(), gap.lastRevision());
            notes.add(
                    "warning: cannot search %s: %s"
                            .formatted(
                                    revisions.text(),
                                    Text.printable(String.join("; ", gap.reasons()))));
        }
        if (found.omitted() > 0) {
            notes.add(
                    Text.count(found.omitted(), "smaller burst")
                            + " not shown. Increase --limit to see more.");
        }
        var largest = found.items().stream().max(Comparator.comparingLong(DeletionBurst::keys));
        if (largest.isPresent()) {
            var burst = largest.get();
            notes.add(summary(burst));
            if (burst.prefix().length() > 1 && burst.overlapsKubernetes()) {
                // An object becomes terminating some time before its key is deleted.
                notes.add(
                        "next:  quorate kube deleted %s --since %s  # prints the kube restore command"
                                .formatted(
                                        source,
                                        Text.time(burst.from().minus(Duration.ofMinutes(15)))));
                notes.add("or:    " + burst.restoreAll());
            } else {
                notes.add("next:  " + burst.restoreAll());
                notes.add("or:    " + burst.restoreKeys());
            }
        }
        return notes;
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
                        Revisions.text(burst.firstRevision(), burst.lastRevision()),
                        burst.revisionBefore());
    }
}
