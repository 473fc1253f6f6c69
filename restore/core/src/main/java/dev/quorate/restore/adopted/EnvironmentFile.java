package dev.quorate.restore.adopted;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses an environment file as systemd does (`parse_env_file_internal`). A carriage return ends a
/// line, too.
public final class EnvironmentFile {
    static final String QUOTED = "\"(?:\\\\.|[^\"\\\\])*+\"|'[^']*+'";

    /// A line with its continuation lines. A quote counts only at the start of the value, or after
    /// another quoted part.
    private static final Pattern ENTRY =
            Pattern.compile(
                    "(?s)(?<![^\\n\\r])[ \\t]*+(?<name>[^#;\\n\\r][^=\\n\\r]*+)(?:=[ \\t]*+"
                            + ("(?<quoted>(?:(?:" + QUOTED + ")[ \\t]*+)*+)")
                            + "(?<rest>(?:\\\\.|[^\\n\\r])*+))?(?:\\r\\n?|\\n)?");

    private static final Pattern QUOTED_PART = Pattern.compile("(?s)" + QUOTED);
    private static final Pattern ESCAPE_OR_SPACE =
            Pattern.compile("(?s)\\\\(?:[\\n\\r]|(.)|\\z)|[ \\t]++\\z|([ \\t]++)");
    private static final Pattern CONTINUED_COMMENT =
            Pattern.compile("(?m)^[ \\t]*+[#;].*\\\\[\\n\\r]\\z");

    private EnvironmentFile() {}

    /// Why an entry may not set the variable that its author meant.
    public enum Flaw {
        NO_ASSIGNMENT("is not of the form NAME=VALUE, so systemd ignores it"),
        EXPORT("starts with \"export\", so systemd ignores it"),
        BYTE_ORDER_MARK("starts with a byte order mark, so systemd ignores it"),
        OPEN_QUOTE("has a quote that is not closed"),
        CONTINUED_COMMENT("follows a comment that ends with a backslash"),
        BACKSLASH("has a backslash that versions of systemd read differently");

        private final String reason;

        Flaw(String reason) {
            this.reason = reason;
        }

        /// Returns words that complete "the line". They never repeat it.
        public String reason() {
            return reason;
        }
    }

    /// A line that is not a comment, with its continuation lines.
    ///
    /// @param value the value in systemd 254 and later
    /// @param start the index of the entry in the text
    /// @param end the index after its line break
    public record Entry(String name, String value, Optional<Flaw> flaw, int start, int end) {
        public boolean has(Flaw wanted) {
            return flaw.equals(Optional.of(wanted));
        }

        /// Returns whether systemd 254 and later set the variable to [#value].
        public boolean assigns() {
            return flaw.isEmpty() || has(Flaw.CONTINUED_COMMENT) || has(Flaw.BACKSLASH);
        }

        /// Omits the value, which can be a password.
        @Override
        public String toString() {
            return "Entry[%d, %s]".formatted(start, flaw);
        }
    }

    /// Returns the entries in their order. A quote that is not closed takes the rest of the text.
    public static List<Entry> parse(String text) {
        var entries = new ArrayList<Entry>();
        Matcher line = ENTRY.matcher(text);
        int previousEnd = 0;
        while (line.find()) {
            String name = line.group("name").trim();
            Optional<Flaw> flaw = flawOf(line, name, text.substring(previousEnd, line.start()));
            if (flaw.equals(Optional.of(Flaw.OPEN_QUOTE))) {
                entries.add(new Entry(name, "", flaw, line.start(), text.length()));
                break;
            }
            // Before a comment, the mark does no harm.
            if (!name.matches("(?s)\uFEFF[ \\t]*+([#;].*)?")) {
                entries.add(new Entry(name, valueOf(line), flaw, line.start(), line.end()));
            }
            previousEnd = line.end();
        }
        return entries;
    }

    /// @param before the comments and empty lines since the previous entry
    private static Optional<Flaw> flawOf(Matcher line, String name, String before) {
        String rest = line.group("rest");
        if (rest == null) {
            return Optional.of(Flaw.NO_ASSIGNMENT);
        }
        if (rest.startsWith("\"") || rest.startsWith("'")) {
            return Optional.of(Flaw.OPEN_QUOTE);
        }
        if (name.startsWith("\uFEFF")) {
            return Optional.of(Flaw.BYTE_ORDER_MARK);
        }
        if (name.matches("export\\s+\\w+")) {
            return Optional.of(Flaw.EXPORT);
        }
        if (!name.matches("[A-Za-z_]\\w*")) {
            return Optional.of(Flaw.NO_ASSIGNMENT);
        }
        if (CONTINUED_COMMENT.matcher(before).find()) {
            return Optional.of(Flaw.CONTINUED_COMMENT);
        }
        if (quotedParts(line).stream().anyMatch(EnvironmentFile::hasAmbiguousBackslash)) {
            return Optional.of(Flaw.BACKSLASH);
        }
        return Optional.empty();
    }

    private static boolean hasAmbiguousBackslash(String quoted) {
        if (quoted.startsWith("'")) {
            return quoted.contains("\\");
        }
        return quoted.replaceAll("\\\\[\"\\\\$`\\n]", "").contains("\\");
    }

    private static String valueOf(Matcher line) {
        if (line.group("rest") == null) {
            return "";
        }
        var value = new StringBuilder();
        for (String part : quotedParts(line)) {
            String inner = part.substring(1, part.length() - 1);
            value.append(
                    part.startsWith("'")
                            ? inner
                            : inner.replaceAll("\\\\(?:\\n|([\"\\\\$`]))", "$1"));
        }
        return value + ESCAPE_OR_SPACE.matcher(line.group("rest")).replaceAll("$1$2");
    }

    private static List<String> quotedParts(Matcher line) {
        return QUOTED_PART.matcher(line.group("quoted")).results().map(MatchResult::group).toList();
    }
}
