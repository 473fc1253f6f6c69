package dev.quorate.manager.spec.yaml;

/// Reports forbidden and invisible characters before YAML parsing. The parser would stop at the
/// first one with an unhelpful message.
public final class CharacterCheck {
    private final ProblemCollector problems;
    private int line = 1;
    private int column = 1;
    private int previous = '\n';
    private boolean indenting = true;
    private boolean clean = true;

    private CharacterCheck(ProblemCollector problems) {
        this.problems = problems;
    }

    /// Returns true if the text can be parsed, and otherwise reports each offending character.
    public static boolean passes(String text, ProblemCollector problems) {
        var check = new CharacterCheck(problems);
        text.codePoints().forEach(check::next);
        return check.clean;
    }

    private void next(int codePoint) {
        if (previous == '\r' && codePoint != '\n') {
            refuse("carriage return inside a line", "use LF or CRLF line endings");
        }
        previous = codePoint;
        if (codePoint == '\n') {
            line++;
            column = 1;
            indenting = true;
            return;
        }
        if (codePoint == '\t' && indenting) {
            refuse("tab in indentation", "indent with spaces");
            indenting = false;
        } else if (codePoint == 0) {
            refuse("NUL byte", "check that this is a text file, and remove the byte");
        } else if (forbidden(codePoint)) {
            refuse("invisible character U+%04X".formatted(codePoint), "remove it");
        }
        indenting = indenting && codePoint == ' ';
        column++;
    }

    private static boolean forbidden(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.CONTROL -> codePoint != '\t' && codePoint != '\r';
            case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
            case Character.FORMAT -> codePoint == 0xFEFF || changesDirection(codePoint);
            default -> codePoint == 0xFFFE || codePoint == 0xFFFF;
        };
    }

    /// Detects bidirectional controls, which can disguise a line even from inside a comment.
    private static boolean changesDirection(int codePoint) {
        return codePoint == 0x061C
                || codePoint == 0x200E
                || codePoint == 0x200F
                || (codePoint >= 0x202A && codePoint <= 0x202E)
                || (codePoint >= 0x2066 && codePoint <= 0x2069);
    }

    private void refuse(String message, String remedy) {
        problems.add(new Position(line, column), "", message, remedy);
        clean = false;
    }
}
