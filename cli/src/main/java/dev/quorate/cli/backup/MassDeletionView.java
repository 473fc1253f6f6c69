package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.backup.inspect.KeyText;
import dev.quorate.backup.inspect.MassDeletion;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.spec.value.DnsLabel;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;

/// What is said of bursts of deletions.
///
/// @param living whether the cluster is there, so that keys can go back into it
/// @param severalLineages whether a revision alone does not say which moment is meant
/// @param typed how the backups are reached and opened, to be typed again; begins with a space
record MassDeletionView(
        String cluster,
        boolean living,
        List<MassDeletion> found,
        MassDeletionDetector bursts,
        boolean severalLineages,
        String typed) {
    Table table() {
        var table = new Table("DELETIONS", "FIRST", "LAST", "TIME", "TOOK", "UNDER");
        for (var burst : found) {
            table.row(
                    Text.number(burst.deletions()),
                    Long.toString(burst.firstRevision()),
                    Long.toString(burst.lastRevision()),
                    (burst.timed() ? "" : "≤")
                            + Text.exactTime(burst.timed() ? burst.from() : burst.until()),
                    burst.timed() ? Text.seconds(burst.took()) : "",
                    KeyText.of(burst.prefix()));
        }
        return table;
    }

    /// The largest one in a sentence, how to go back, and what is not known.
    List<String> notes(String keys) {
        var notes = new ArrayList<String>();
        for (var gap : bursts.missing()) {
            notes.add(
                    "warning: revisions %d to %d of lineage %s are missing, and what was deleted then: %s"
                            .formatted(
                                    gap.first(),
                                    gap.last(),
                                    gap.lineage(),
                                    Text.printable(KeyEventView.reasons(gap))));
        }
        if (bursts.leftOut() > 0) {
            notes.add(
                    "%s smaller bursts are not shown: --limit N shows more"
                            .formatted(Text.number(bursts.leftOut())));
        }
        var largest = found.stream().max(Comparator.comparingLong(MassDeletion::deletions));
        if (largest.isEmpty()) {
            notes.add("no deletion is known of %s".formatted(keys));
        } else {
            notes.add(sentence(largest.get()));
            notes.add("next:  " + restoreAll(largest.get()));
            notes.add("or:    " + restoreKeys(largest.get()));
        }
        return notes;
    }

    private static String sentence(MassDeletion burst) {
        var text = KeyText.of(burst.prefix());
        return burst.deletions() == 1
                ? "%s was deleted at revision %d; revision %d still has it"
                        .formatted(text, burst.firstRevision(), burst.revisionBefore())
                : "%s deletions%s%s at revision %d..%d; revision %d is the last before the first of them"
                        .formatted(
                                Text.number(burst.deletions()),
                                text.isEmpty() ? "" : " under " + text,
                                burst.timed() ? " in " + Text.seconds(burst.took()) : "",
                                burst.firstRevision(),
                                burst.lastRevision(),
                                burst.revisionBefore());
    }

    private String restoreAll(MassDeletion burst) {
        return "quorate restore run -c %s --to-revision %s --as %s --local 1%s"
                .formatted(cluster, before(burst), DnsLabel.beside(cluster, "-before"), typed);
    }

    private String restoreKeys(MassDeletion burst) {
        return "quorate restore keys -c %s --%s %s --to-revision %s%s%s"
                .formatted(
                        cluster,
                        burst.deletions() == 1 ? "key" : "prefix",
                        ShellText.quoted(KeyText.of(burst.prefix())),
                        before(burst),
                        living ? " --into " + cluster : "",
                        typed);
    }

    private String before(MassDeletion burst) {
        return severalLineages
                ? burst.lineage() + "@" + burst.revisionBefore()
                : Long.toString(burst.revisionBefore());
    }

    Document document() {
        return Document.items(
                        found.stream()
                                .map(burst ->
                                        new Document()
                                                .with("lineage", burst.lineage().text())
                                                .with("prefix", KeyText.of(burst.prefix()))
                                                .with("prefixBase64", base64(burst.prefix()))
                                                .with("keys", burst.deletions())
                                                .with("firstRevision", burst.firstRevision())
                                                .with("lastRevision", burst.lastRevision())
                                                .with("revisionBefore", burst.revisionBefore())
                                                .with("from", burst.from().toString())
                                                .with("until", burst.until().toString())
                                                .with("timed", burst.timed())
                                                .with("restoreAll", restoreAll(burst))
                                                .with("restoreKeys", restoreKeys(burst)))
                                .toList())
                .with("leftOut", bursts.leftOut())
                .with(
                        "gaps",
                        bursts.missing().stream()
                                .map(gap -> KeyEventView.document(gap).fields())
                                .toList());
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
