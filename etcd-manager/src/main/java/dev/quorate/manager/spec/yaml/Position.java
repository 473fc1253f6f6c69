package dev.quorate.manager.spec.yaml;

import java.util.Comparator;

/// A place in a text file.
///
/// @param line counted from 1; 0 when a problem concerns the file as a whole
/// @param column in characters, counted from 1; 0 when a problem concerns the file as a whole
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
