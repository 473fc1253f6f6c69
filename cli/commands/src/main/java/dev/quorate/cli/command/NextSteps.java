package dev.quorate.cli.command;

import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Text;

import java.util.ArrayList;
import java.util.List;

/// Formats a remedy so that the next step, later steps and alternatives cannot be confused.
///
/// ```
/// Next: quorate member logs etcd3 -c prod
/// Then: quorate member start etcd3 -c prod  # if etcd is stopped
/// Or:   quorate member replace etcd3 -c prod  # if it keeps crashing
/// ```
final class NextSteps {
    private static final String INDENT = "      ";

    private NextSteps() {}

    static List<String> lines(Remedy remedy) {
        var lines = new ArrayList<String>();
        String following = "Then: ";
        for (RemedyStep step : remedy.steps()) {
            if (lines.isEmpty()) {
                lines.addAll(lines("Next: ", step));
            } else if (step.alternative()) {
                lines.addAll(lines("Or:   ", step));
                // The steps after an alternative belong to it.
                following = "  and ";
            } else {
                lines.addAll(lines(following, step));
            }
        }
        return lines;
    }

    /// Formats one step of a remedy as lines. A command is never wrapped, because it must run as
    /// printed.
    private static List<String> lines(String label, RemedyStep step) {
        String text = label + Text.printable(step.text());
        String comment = Text.printable(step.comment());
        String line = comment.isEmpty() ? text : text + "  # " + comment;
        if (step.kind() == RemedyStep.Kind.CHECK) {
            return Text.wrapped(line, INDENT, Text.SCREEN_COLUMNS);
        }
        if (comment.isEmpty() || line.length() <= Text.SCREEN_COLUMNS) {
            return List.of(line);
        }
        return List.of(text, INDENT + "# " + comment);
    }
}
