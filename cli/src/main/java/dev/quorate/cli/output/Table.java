package dev.quorate.cli.output;

import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// Rows under upper-case headings, two spaces apart, no borders; as narrow as its content.
public final class Table {
    private static final String GAP = "  ";

    /// Less than this says nothing.
    private static final int SHORTENED_MIN = 10;

    private final List<String> headings;
    private Set<String> prose = Set.of();
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    /// Shortens what is only to be read until lines fit [Text#COLUMNS_MAX], the widest column
    /// first. What has to be typed, such as an id, stays whole.
    ///
    /// @param format a wide table has all of it
    /// @param columns that may be shortened, by their headings
    public Table fitting(Format format, String... columns) {
        prose = format == Format.WIDE ? Set.of() : Set.of(columns);
        return this;
    }

    /// @param cells as many as there are headings; an empty one is shown as a dash
    public void row(String... cells) {
        if (cells.length != headings.size()) {
            throw new IllegalArgumentException(
                    "%d cells under %d headings".formatted(cells.length, headings.size()));
        }
        rows.add(List.of(cells).stream().map(Table::shown).toList());
    }

    public boolean isEmpty() {
        return rows.isEmpty();
    }

    private static String shown(String cell) {
        return cell.isEmpty() ? "-" : Text.printable(cell);
    }

    /// The lines, the headings first.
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
                .filter(i -> prose.contains(headings.get(i)) && widths[i] > SHORTENED_MIN)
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
