package dev.quorate.web.pages;

import dev.quorate.web.pages.Lane.Box;
import dev.quorate.web.pages.Lane.Line;
import dev.quorate.web.pages.Lane.Point;
import dev.quorate.web.pages.Lane.Symbol;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Explains exactly the marks and lines that a chart draws.
///
/// @param marks the meanings of each mark
/// @param lines one line of each meaning
record Legend(Map<Mark, String> marks, List<Line> lines) {
    static Legend of(List<Lane> lanes) {
        var symbols = new ArrayList<Symbol>();
        var lines = new LinkedHashMap<List<String>, Line>();
        for (Lane lane : lanes) {
            for (Box box : lane.boxes()) {
                if (box.level() > 0) {
                    box.symbol().ifPresent(symbols::add);
                }
            }
            lane.points().stream().map(Point::symbol).forEach(symbols::add);
            for (Line line : lane.lines()) {
                if (!line.path().isEmpty()) {
                    lines.putIfAbsent(List.of(line.style(), line.meaning()), line);
                }
            }
        }
        var marks = new EnumMap<Mark, String>(Mark.class);
        for (Symbol symbol : symbols.stream().distinct().toList()) {
            marks.merge(symbol.mark(), symbol.meaning(), (first, next) -> first + ", " + next);
        }
        return new Legend(marks, List.copyOf(lines.values()));
    }
}
