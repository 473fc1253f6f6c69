package dev.quorate.app.doctor;

import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// Parses the open file limit from `/proc/PID/limits`.
public final class OpenFileLimit {
    private static final Pattern LINE = Pattern.compile("Max open files\\s+(\\d+|unlimited)\\s.*");

    private OpenFileLimit() {}

    /// Returns the soft limit, or empty if it is not listed.
    public static OptionalLong in(List<String> limits) {
        return limits.stream()
                .map(LINE::matcher)
                .filter(line -> line.matches())
                .map(line -> line.group(1))
                .mapToLong(text -> text.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(text))
                .findFirst();
    }
}
