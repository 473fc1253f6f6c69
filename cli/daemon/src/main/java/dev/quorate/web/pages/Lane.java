package dev.quorate.web.pages;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One row of a chart, as `chart.jte` draws it. Horizontal positions are SVG percentages.
///
/// @param scale the labels of the vertical axis, top first; empty for a row of spans or points
record Lane(
        String title,
        List<String> scale,
        List<Box> boxes,
        List<Target> targets,
        List<Point> points,
        List<Line> lines) {
    /// @param path SVG path data in a square of 100 by 100, which is stretched over the row
    record Line(String path, String style, String meaning) {}

    /// @param level the height as a fraction of the row
    /// @param style classes in `dashboard.css`
    /// @param symbol empty if the box's text explains it
    record Box(
            String x,
            String width,
            double level,
            String style,
            String text,
            Optional<Symbol> symbol) {
        Box(String x, String width, double level, Symbol symbol) {
            this(x, width, level, symbol.mark().fill(), "", Optional.of(symbol));
        }
    }

    /// A mark and what it stands for. The legend is built from the symbols that are drawn.
    record Symbol(Mark mark, String meaning) {}

    /// An area with a tooltip, and with a link unless `url` is null.
    record Target(String x, String width, String tooltip, @Nullable String url) {}

    record Point(String x, Symbol symbol, String tooltip, @Nullable String url) {
        Mark mark() {
            return symbol.mark();
        }
    }

    Lane(String title, List<String> scale) {
        this(
                title,
                scale,
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>());
    }

    /// Returns the height in pixels.
    int height() {
        if (scale.isEmpty()) {
            return 16;
        }
        return lines.isEmpty() ? 84 : 56;
    }

    /// Returns the height of a box in pixels. A value above 0 is always visible.
    int height(Box box) {
        return (int) Math.ceil(box.level() * height());
    }
}
