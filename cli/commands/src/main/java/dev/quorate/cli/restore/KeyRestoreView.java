package dev.quorate.cli.restore;

import dev.quorate.KeyText;
import dev.quorate.Text;
import dev.quorate.app.restore.KeyItem;
import dev.quorate.app.restore.KeyRestoreResult;
import dev.quorate.app.restore.KeyRestoreService;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Format;
import dev.quorate.restore.keys.ActionCounts;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.plan.RestorePoint;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Prints backed-up keys, and the plan and result of restoring them.
record KeyRestoreView(Terminal terminal, Format format) {
    private static final int VALUE_LENGTH_MAX = 120;

    void point(RestorePoint point) {

        terminal.note(
                "Keys as of revision %d%s"
                        .formatted(
                                point.revision(),
                                point.time()
                                        .map(time ->
                                                ", archived " + Text.exactTime(time.notAfter()))
                                        .orElse("")));
    }

    /// Prints the keys while they are read.
    void keys(KeyRestoreService.Selection keys, boolean values)
            throws IOException, InterruptedException {
        if (format.document()) {
            var items = terminal.items(format);
            keys.forEach(key -> items.item(KeyItem.of(key)));
            items.end(Map.of());
            return;
        }
        var headings = new ArrayList<>(List.of("REVISION", "VERSION", "SIZE", "LEASE", "KEY"));
        if (values) {
            headings.add("VALUE");
        }
        var rows = terminal.rows(headings.toArray(String[]::new));
        long[] count = {0};
        keys.forEach(key -> {
            rows.row(cells(key, values));
            count[0]++;
        });
        if (count[0] == 0) {
            terminal.data(
                    "No keys were written after revision %d."
                            .formatted(keys.keys().changedAfter()));
        } else {
            rows.end();
            terminal.note(Text.count(count[0], "key"));
        }
    }

    private static String[] cells(BackupKey key, boolean values) {
        var cells =
                new ArrayList<>(
                        List.of(
                                Long.toString(key.modRevision()),
                                Long.toString(key.version()),
                                Text.size(key.value().length),
                                key.lease() == 0 ? "" : "%016x".formatted(key.lease()),
                                KeyText.of(key.key())));
        if (values) {
            cells.add(Text.shortened(KeyText.of(key.value()), VALUE_LENGTH_MAX));
        }
        return cells.toArray(String[]::new);
    }

    void export(KeyRestoreService.Export export) {
        terminal.print(
                export,
                format,
                _ ->
                        terminal.data(
                                (export.dryRun()
                                                ? "Would write %s to %s. Nothing was changed."
                                                : "Wrote %s to %s")
                                        .formatted(
                                                Text.count(export.keys(), "key"), export.file())));
    }

    void plan(KeyRestoreService.Plan plan) {
        ActionCounts counts = plan.keys().summary().counts();
        field("Cluster", plan.cluster());
        field(
                "Keys",
                "%d to create, %d unchanged, %s"
                        .formatted(
                                counts.create(),
                                counts.unchanged(),
                                Text.count(counts.conflict(), "conflict")));
        field("Writes", Text.count(plan.writes(), "key"));
        if (counts.leased() > 0) {
            field(
                    "Left out",
                    "%s that had a lease and would never expire; to write one, select it with --key"
                            .formatted(Text.count(counts.leased(), "key")));
        } else if (plan.remarks().leased() > 0 && plan.writes() > 0) {
            field("Lease", "The key had a lease. It is restored without one, and will not expire.");
        }
        if (plan.remarks().encrypted() > 0) {
            field(
                    "Note",
                    "%s encrypted by Kubernetes. The API servers need the original encryption key."
                            .formatted(
                                    Text.count(
                                            plan.remarks().encrypted(), "value is", "values are")));
        }
        if (plan.writes() > 0 && terminal.verbose()) {
            field("Note", "Restored keys get new revisions, and watchers see them as new changes.");
        }
        KeyPlanView.keys(plan.keys().summary(), "RESTORED", false).forEach(terminal::note);
    }

    void result(KeyRestoreService.Plan plan, KeyRestoreResult result) {
        if (format.document()) {
            terminal.data(result, format);
            return;
        }
        terminal.data(
                result.written() == 0
                        ? "Nothing was changed."
                        : "Restored %s into cluster \"%s\""
                                .formatted(Text.count(result.written(), "key"), result.cluster()));
        if (!result.leftOut().isEmpty()) {
            terminal.data(
                    "Left out %s that had a lease".formatted(Text.count(result.leased(), "key")));
        }
        if (result.skipped() > 0) {
            terminal.data("Skipped " + Text.count(result.skipped(), "conflicting key"));
        }
        if (result.changedMeanwhile() > 0) {
            terminal.data(
                    "Skipped %s that another client changed during the restore"
                            .formatted(Text.count(result.changedMeanwhile(), "key")));
            terminal.next(plan.command().with("--dry-run"));
        }
    }

    private void field(String label, String text) {
        terminal.note(RestoreView.field(label, text));
    }
}
