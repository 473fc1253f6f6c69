package dev.quorate.manager.spec.yaml;

import java.util.Comparator;

/// A line and column (in characters) in a text file. Both start at 1, and are 0 for a problem with
/// the whole file.
public record Position(int line, int column) implements Comparable<Position> {
    public static final Position WHOLE_FILE = new Position(0, 0);
    public static final Position START = new Position(1, 1);

    private static final Comparator<Position> ORDER =
            Comparator.comparingInt(Position::line).thenComparingInt(Position::column);

    @Override
    public int compareTo(Position other) {
        return ORDER.compare(this, other);
    }
}
