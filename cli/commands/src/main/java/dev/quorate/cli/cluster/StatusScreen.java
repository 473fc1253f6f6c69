package dev.quorate.cli.cluster;

import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Collects labeled lines, and fits them into a number of rows of [Text#SCREEN_COLUMNS].
final class StatusScreen {
    private static final String MORE =
            "More       add -o wide for the full text and the steps for each fault";
    private static final int LABEL_WIDTH = 11;
    private static final int WRAPPED_ROWS_MAX = 4;

    private final List<Line> lines = new ArrayList<>();

    /// The lines that an outage needs least come first, and are the first to be left out.
    enum Rank {
        BACKGROUND,
        NOTE,
        CONTEXT,
        CAUSE,
        ESSENTIAL
    }

    private record Line(Rank rank, String label, String text, int rowsMax) {
        List<String> rows() {
            return Text.wrapped(
                    label
                            + " ".repeat(LABEL_WIDTH - label.length())
                            + Text.printable(Text.withShortKeys(text)),
                    " ".repeat(LABEL_WIDTH),
                    Text.SCREEN_COLUMNS);
        }

        List<String> shortened() {
            List<String> rows = rows();
            if (rows.size() <= rowsMax) {
                return rows;
            }
            var kept = new ArrayList<>(rows.subList(0, rowsMax - 1));
            kept.add(
                    Text.shortened(
                            rows.get(rowsMax - 1) + " " + rows.get(rowsMax).strip(),
                            Text.SCREEN_COLUMNS));
            return kept;
        }
    }

    /// Adds a line that may be wrapped.
    void add(Rank rank, String label, String text) {
        lines.add(new Line(rank, label, text, WRAPPED_ROWS_MAX));
    }

    /// Adds a line that gets one row in an outage.
    void addBrief(Rank rank, String label, String text) {
        lines.add(new Line(rank, label, text, 1));
    }

    /// Removes the rows that only say that their value is unknown.
    void removeUnknown() {
        lines.removeIf(line ->
                line.text()
                        .matches(
                                "(earliest expiry )?unknown(:.*)?|([a-z ]+ unknown, )+[a-z ]+"
                                        + " unknown"));
    }

    List<String> complete() {
        return lines.stream().flatMap(line -> line.rows().stream()).toList();
    }

    /// Returns at most `height` rows, unless the essential lines need more. The last row says if a
    /// finding is incomplete.
    List<String> fitted(int height) {
        var shown = new ArrayList<>(lines);
        shown.removeIf(line -> line.rank() == Rank.BACKGROUND);
        while (heightOf(rows(shown)) > height) {
            Line least = Collections.min(shown.reversed(), Comparator.comparing(Line::rank));
            if (least.rank() == Rank.ESSENTIAL) {
                break;
            }
            shown.remove(least);
        }
        return rows(shown);
    }

    private List<String> rows(List<Line> shown) {
        var rows = new ArrayList<String>();
        shown.forEach(line -> rows.addAll(line.shortened()));
        long omitted =
                lines.stream().filter(line -> line.rank() != Rank.BACKGROUND).count()
                        - shown.size();
        boolean incomplete =
                shown.stream()
                        .anyMatch(line ->
                                line.rank() == Rank.CAUSE || !line.shortened().equals(line.rows()));
        if (omitted > 0) {
            rows.add(MORE + " (%s)".formatted(Text.count(omitted, "more line")));
        } else if (incomplete) {
            rows.add(MORE);
        }
        return rows;
    }

    /// Returns the rows that a terminal needs. It wraps a long path or command.
    static int heightOf(List<String> lines) {
        return lines.stream()
                .mapToInt(line -> Math.max(1, Math.ceilDiv(line.length(), Text.SCREEN_COLUMNS)))
                .sum();
    }
}
