package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.cli.output.Table;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats the contents of a snapshot as text.
///
/// @param rows the maximum number of prefixes and keys to show
public record ContentView(BackupContents contents, int rows) {
    public List<String> lines() {
        var auth = contents.auth();
        var lines = new ArrayList<String>();
        lines.add(
                BackupView.field(
                        "Keys",
                        "%s (%s); including history: %s (%s)"
                                .formatted(
                                        Text.number(contents.keys()),
                                        Text.size(contents.bytes()),
                                        Text.count(contents.entries(), "version"),
                                        Text.size(contents.entryBytes()))));
        var compacted =
                contents.compactRevision() < 0
                        ? "never"
                        : "at revision " + contents.compactRevision();
        lines.add(
                BackupView.field(
                        "Compacted", compacted + (contents.compacting() ? " (unfinished)" : "")));
        lines.add(
                BackupView.field(
                        "Leases",
                        "%s, with %s attached"
                                .formatted(
                                        Text.number(contents.leases()),
                                        Text.count(contents.leasedKeys(), "key"))));
        lines.add(
                BackupView.field(
                        "Users",
                        "%s, %s"
                                .formatted(
                                        Text.count(auth.users(), "user"),
                                        Text.count(auth.roles(), "role"))));
        for (var alarm : contents.state().alarms()) {
            var member =
                    alarm.memberId() == 0
                            ? "all members"
                            : "member %016x".formatted(alarm.memberId());
            lines.add(
                    BackupView.field(
                            "Alarm",
                            (alarm.type() == 1 ? "NOSPACE" : "CORRUPT") + " on " + member));
        }
        if (!contents.prefixes().isEmpty()) {
            lines.add("");
            lines.addAll(prefixes().lines());
        }
        if (contents.prefixes().size() > rows) {
            lines.add(
                    Text.count(contents.prefixes().size() - rows, "prefix", "prefixes")
                            + " not shown. Increase --top to see more.");
        }
        if (!contents.largest().isEmpty()) {
            lines.add("");
            lines.addAll(largest().lines());
        }
        return lines;
    }

    private Table prefixes() {
        var table = new Table("PREFIX", "KEYS", "SIZE", "SHARE", "VERSIONS", "WITH HISTORY");
        for (var prefix : contents.prefixes().stream().limit(rows).toList()) {
            var percent = 100.0 * prefix.bytes() / Math.max(1, contents.bytes());
            table.row(
                    prefix.prefix().isEmpty() ? "(other)" : prefix.prefix(),
                    Text.number(prefix.keys()),
                    Text.size(prefix.bytes()),
                    String.format(Locale.ROOT, "%.1f%%", percent),
                    Text.number(prefix.entries()),
                    Text.size(prefix.entryBytes()));
        }
        return table;
    }

    private Table largest() {
        var table = new Table("SIZE", "REVISION", "VERSION", "LARGEST KEYS");
        for (var key : contents.largest().stream().limit(rows).toList()) {
            table.row(
                    Text.size(key.bytes()),
                    Long.toString(key.revision()),
                    Long.toString(key.version()),
                    key.key());
        }
        return table;
    }
}
