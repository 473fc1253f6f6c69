package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Formats the change of one field so that the difference is visible, however long the values are.
///
/// @param wide true to shorten nothing
record FieldChangeView(boolean wide) {
    private static final int VALUE_LENGTH_MAX = 60;
    private static final int LINES_MAX = 10;

    /// The characters that a shortened value keeps before the first difference.
    private static final int CONTEXT_LENGTH = 20;

    List<String> lines(FieldChange change) {
        JsonNode before = change.before();
        JsonNode after = change.after();
        if (before != null && after != null && (isLong(text(before)) || isLong(text(after)))) {
            if (before.isArray() && after.isArray()) {
                return changedParts(
                        change.path() + ", item ",
                        before.valueStream().toList(),
                        after.valueStream().toList());
            }
            if (before.isString() && after.isString() && (hasLines(before) || hasLines(after))) {
                return changedParts(change.path() + ", line ", split(before), split(after));
            }
        }
        return List.of(line(change.path(), before, after));
    }

    private static boolean isLong(String text) {
        return text.length() > VALUE_LENGTH_MAX;
    }

    private static boolean hasLines(JsonNode text) {
        return text.asString().contains("\n");
    }

    /// Keeps carriage returns and a last empty line, which may be the only difference.
    private static List<JsonNode> split(JsonNode text) {
        return Stream.of(text.asString().split("\n", -1))
                .<JsonNode>map(JsonNodeFactory.instance::stringNode)
                .toList();
    }

    private List<String> changedParts(String label, List<JsonNode> before, List<JsonNode> after) {
        List<ListDiff.Edit<JsonNode>> edits = ListDiff.between(before, after);
        int shown = wide ? edits.size() : Math.min(edits.size(), LINES_MAX);
        var lines = new ArrayList<String>();
        for (ListDiff.Edit<JsonNode> edit : edits.subList(0, shown)) {
            lines.add(line(label + edit.number(), edit.before(), edit.after()));
        }
        if (shown < edits.size()) {
            lines.add(
                    "%s%d: %s from here on; -o wide shows all"
                            .formatted(
                                    label,
                                    edits.get(shown).number(),
                                    Text.count(edits.size() - shown, "more change")));
        }
        return lines;
    }

    private String line(String label, @Nullable JsonNode before, @Nullable JsonNode after) {
        String earlier = text(before);
        String later = text(after);
        if (!wide) {
            int start = startOfDifference(earlier, later);
            earlier = shortened(earlier, start);
            later = shortened(later, start);
        }
        return "%s: %s -> %s".formatted(label, earlier, later);
    }

    private static String text(@Nullable JsonNode value) {
        return value == null ? "(none)" : value.toString();
    }

    /// Returns where to start two values so that their first difference is not cut off.
    private static int startOfDifference(String one, String other) {
        int difference = Arrays.mismatch(one.toCharArray(), other.toCharArray());
        boolean fits = !isLong(one) && !isLong(other);
        if (fits || difference < VALUE_LENGTH_MAX - CONTEXT_LENGTH) {
            return 0;
        }
        int start = difference - CONTEXT_LENGTH;
        return Character.isLowSurrogate(one.charAt(start)) ? start - 1 : start;
    }

    private static String shortened(String text, int start) {
        return Text.shortened(start == 0 ? text : "…" + text.substring(start), VALUE_LENGTH_MAX);
    }
}
