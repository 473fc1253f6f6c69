package dev.quorate.cli.output;

import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// A borderless text table with upper-case headings and two spaces between columns.
public final class Table {
    private static final String GAP = "  ";

    /// The minimum width of a truncated column.
    private static final int SHORTENED_MIN = 10;

    private final List<String> headings;
    private Set<String> truncatable = Set.of();
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    /// Allows columns to be truncated, widest first, until lines fit [Text#COLUMNS_MAX]. Do not
    /// list columns that users copy, such as IDs.
    ///
    /// @param format the `wide` format disables truncation
    /// @param columns the headings of the columns that may be truncated
    public Table fitting(Format format, String... columns) {
        truncatable = format == Format.WIDE ? Set.of() : Set.of(columns);
        return this;
    }

    /// Adds a row with one cell per heading. An empty cell is shown as a dash.
    public void row(String... cells) {
        if (cells.length != headings.size()) {
            throw new IllegalArgumentException(
                    "expected %d cells, got %d".formatted(headings.size(), cells.length));
        }
        rows.add(List.of(cells).stream().map(Table::shown).toList());
    }

    public boolean isEmpty() {
        return rows.isEmpty();
    }

    private static String shown(String cell) {
        return cell.isEmpty() ? "-" : Text.printable(cell);
    }

    /// Returns the heading line followed by the rows.
    public List<String> lines() {
        var all = new ArrayList<List<String>>();
        all.add(headings);
        all.addAll(rows);
        var widths = new int[headings.size()];
        for (var row : all) {
            for (int i = 0; i < row.size(); i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        fit(widths);
        return all.stream().map(row -> line(row, widths)).toList();
    }

    private void fit(int[] widths) {
        var gaps = GAP.length() * (widths.length - 1);
        for (var excess = Arrays.stream(widths).sum() + gaps - Text.COLUMNS_MAX;
                excess > 0;
                excess--) {
            var widest = widest(widths);
            if (widest.isEmpty()) {
                return;
            }
            widths[widest.get()]--;
        }
    }

    private Optional<Integer> widest(int[] widths) {
        return IntStream.range(0, widths.length)
                .filter(i -> truncatable.contains(headings.get(i)) && widths[i] > SHORTENED_MIN)
                .boxed()
                .max(Comparator.comparingInt(i -> widths[i]));
    }

    private static String line(List<String> row, int[] widths) {
        var line = new StringBuilder();
        for (int i = 0; i < row.size(); i++) {
            var cell = Text.shortened(row.get(i), widths[i]);
            line.append(cell);
            if (i < row.size() - 1) {
                line.append(" ".repeat(widths[i] - cell.length())).append(GAP);
            }
        }
        return line.toString();
    }
}
