package dev.quorate.io;

import org.snakeyaml.engine.v2.exceptions.Mark;

/// Signals YAML that is malformed or past a limit. It never quotes the text, which may be secret.
public final class InvalidYamlException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int line;
    private final int column;
    private final String reason;

    InvalidYamlException(int line, int column, String reason) {
        super(line == 0 ? reason : "line %d: %s".formatted(line, reason));
        this.line = line;
        this.column = column;
        this.reason = reason;
    }

    static InvalidYamlException at(Mark mark, String reason) {
        return new InvalidYamlException(mark.getLine() + 1, mark.getColumn() + 1, reason);
    }

    /// @param index of a `char` in the text
    static InvalidYamlException at(String text, int index, String reason) {
        int line = 1 + (int) text.chars().limit(index).filter(each -> each == '\n').count();
        int lineStart = text.lastIndexOf('\n', index - 1) + 1;
        return new InvalidYamlException(line, 1 + text.codePointCount(lineStart, index), reason);
    }

    /// Returns the line, from 1, or 0 if it is unknown.
    public int line() {
        return line;
    }

    /// Returns the column, from 1, or 0 if it is unknown.
    public int column() {
        return column;
    }

    /// Returns the message without the line.
    public String reason() {
        return reason;
    }
}
