package dev.quorate.cli.restore;

import dev.quorate.KeyText;
import dev.quorate.Text;
import dev.quorate.cli.output.Table;
import dev.quorate.restore.keys.ActionCounts;
import dev.quorate.restore.keys.KeyAction;
import dev.quorate.restore.keys.KeySummary;
import dev.quorate.restore.keys.PlannedKey;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Formats the tables of a [KeyPlan], for `revert` and `restore keys`.
final class KeyPlanView {
    private static final int PREFIXES_SHOWN = 10;
    private static final int VALUE_LENGTH_MAX = 60;

    /// What needs attention comes first. Unchanged keys are only counted.
    private static final List<KeyAction> LISTED =
            List.of(
                    KeyAction.CONFLICT,
                    KeyAction.DELETE,
                    KeyAction.UPDATE,
                    KeyAction.CREATE,
                    KeyAction.LEASED);

    private KeyPlanView() {}

    /// Returns the counts of the largest prefixes.
    static List<String> prefixes(KeySummary summary) {
        var table =
                new Table(
                        "PREFIX", "CREATE", "UPDATE", "DELETE", "UNCHANGED", "CONFLICT", "LEASED");
        List<KeySummary.PrefixCounts> all = summary.prefixes();
        all.stream()
                .sorted(Comparator.comparingLong(prefix -> -prefix.counts().total()))
                .limit(PREFIXES_SHOWN)
                .forEach(prefix ->
                        row(
                                table,
                                prefix.prefix().isEmpty() ? "''" : prefix.prefix(),
                                prefix.counts()));
        if (all.size() > PREFIXES_SHOWN) {
            row(table, "all %d prefixes".formatted(all.size()), summary.counts());
        }
        return table.lines();
    }

    private static void row(Table table, String prefix, ActionCounts counts) {
        table.row(
                prefix,
                Long.toString(counts.create()),
                Long.toString(counts.update()),
                Long.toString(counts.delete()),
                Long.toString(counts.unchanged()),
                Long.toString(counts.conflict()),
                Long.toString(counts.leased()));
    }

    /// Returns the first keys of each action, and says how many more there are.
    ///
    /// @param wanted the heading for the state to be written, such as `REVERTED`
    static List<String> keys(KeySummary summary, String wanted, boolean values) {
        var headings = new ArrayList<>(List.of("ACTION", "KEY", "CURRENT", wanted));
        if (values) {
            headings.addAll(List.of("CURRENT VALUE", wanted + " VALUE"));
        }
        var table = new Table(headings.toArray(String[]::new));
        long shown = 0;
        for (KeyAction action : LISTED) {
            for (PlannedKey key : summary.first(action)) {
                table.row(cells(key, values));
                shown++;
            }
        }
        if (shown == 0) {
            return List.of();
        }
        var lines = new ArrayList<>(table.lines());
        long more = summary.counts().total() - summary.counts().unchanged() - shown;
        if (more > 0) {
            lines.add("and " + Text.count(more, "more key"));
        }
        return lines;
    }

    private static String[] cells(PlannedKey key, boolean values) {
        var cells =
                new ArrayList<>(
                        List.of(
                                key.action().text(),
                                KeyText.of(key.key()),
                                key.exists() ? Text.size(key.liveBytes()) : "absent",
                                key.value().isPresent() ? Text.size(key.bytes()) : "absent"));
        if (values) {
            cells.add(key.liveValue().map(KeyPlanView::text).orElse(""));
            cells.add(key.value().map(KeyPlanView::text).orElse(""));
        }
        return cells.toArray(String[]::new);
    }

    private static String text(byte[] value) {
        return Text.shortened(KeyText.of(value), VALUE_LENGTH_MAX);
    }
}
