package dev.quorate.restore.adopted;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The variables of a systemd service, and their expansion in its command line. The rules are those
/// of systemd.exec(5) and systemd.service(5). A later assignment replaces an earlier one.
///
/// A variable is set, unset or unknown. The use of an unknown one throws [IllegalArgumentException]
/// with a reason that completes "it". Values can hold passwords, so no reason repeats them.
public final class UnitVariables {
    /// systemd derives these from other settings at each start.
    private static final Pattern SET_AT_START =
            Pattern.compile(
                    "(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY|HOME|USER|LOGNAME");

    private static final String QUOTED = EnvironmentFile.QUOTED;
    private static final Pattern WORD = Pattern.compile("(?s)(?:" + QUOTED + "|\\\\.|\\S)++");
    private static final Pattern WORD_PART = Pattern.compile("(?s)" + QUOTED + "|\\\\.");
    private static final Pattern REFERENCE = Pattern.compile("\\$\\$|\\$\\{(\\w+)}");
    private static final Pattern SHELL_REFERENCE =
            Pattern.compile("'[^']*'|\\$\\{(\\w+)}|\\$([A-Za-z_]\\w*)|\\$");

    private final Map<String, String> values = new HashMap<>();

    /// The reason for each unknown variable.
    private final Map<String, String> unknown = new TreeMap<>();

    /// Sets a variable from `NAME=VALUE`. Like systemd, this ignores a text without `=`.
    public void assign(String assignment) {
        String[] parts = assignment.split("=", 2);
        if (parts.length == 2) {
            set(parts[0], parts[1]);
        }
    }

    private void set(String name, String value) {
        values.put(name, value);
        unknown.remove(name);
    }

    /// @param reason completes "whose value"
    public void setUnknown(String name, String reason) {
        unknown.put(name, reason);
    }

    /// Reads an environment file. A value on which versions of systemd disagree is unknown.
    public void readFile(String text) {
        for (EnvironmentFile.Entry entry : EnvironmentFile.parse(text)) {
            if (entry.has(EnvironmentFile.Flaw.OPEN_QUOTE)) {
                throw new IllegalArgumentException(
                        "has an environment file with a quote that is not closed");
            }
            if (entry.assigns()) {
                set(entry.name(), entry.value());
                entry.flaw().ifPresent(flaw -> setUnknown(entry.name(), flaw.reason()));
            }
        }
    }

    public Optional<String> get(String name) {
        String reason = unknown.get(name);
        if (reason == null && !values.containsKey(name) && SET_AT_START.matcher(name).matches()) {
            reason = "systemd chooses at each start";
        }
        if (reason != null) {
            throw new IllegalArgumentException(
                    "uses the variable %s, whose value %s".formatted(name, reason));
        }
        return Optional.ofNullable(values.get(name));
    }

    /// Returns the variables that etcd reads.
    public Map<String, String> ofEtcd() {
        var names = new ArrayList<>(unknown.keySet());
        names.addAll(values.keySet());
        var found = new HashMap<String, String>();
        for (String name : names) {
            if (name.startsWith(ServerSettings.VARIABLE_PREFIX)) {
                found.put(name, get(name).orElseThrow());
            }
        }
        return found;
    }

    /// Expands a command line. `${NAME}` stays within one argument, even if it is empty, and an
    /// argument `$NAME` is split into words.
    public List<String> expand(List<String> arguments) {
        var expanded = new ArrayList<String>();
        for (String argument : arguments) {
            if (argument.matches("\\$\\w+")) {
                expanded.addAll(words(get(argument.substring(1)).orElse("")));
            } else {
                expanded.add(expandBraces(argument));
            }
        }
        return expanded;
    }

    /// Expands the text of `sh -c`, first as systemd does and then as the shell does.
    public List<String> expandShellCommand(String command) {
        return words(
                SHELL_REFERENCE
                        .matcher(expandBraces(command))
                        .replaceAll(found -> Matcher.quoteReplacement(shellValue(found))));
    }

    private String shellValue(MatchResult reference) {
        if (reference.group().startsWith("'")) {
            return reference.group();
        }
        // The shell sets some variables itself.
        if (reference.group().matches("\\$\\{?(HOSTNAME|PWD|UID)?}?")) {
            throw new IllegalArgumentException(
                    "has a shell expression in ExecStart that Quorate cannot evaluate");
        }
        return get(reference.group(reference.group(1) == null ? 2 : 1)).orElse("");
    }

    private String expandBraces(String text) {
        return REFERENCE
                .matcher(text)
                .replaceAll(found ->
                        Matcher.quoteReplacement(
                                found.group(1) == null ? "$" : get(found.group(1)).orElse("")));
    }

    /// Splits a text at spaces, and removes quotes and escapes.
    public static List<String> words(String text) {
        return WORD.matcher(text).results().map(word -> unquoted(word.group())).toList();
    }

    private static String unquoted(String word) {
        return WORD_PART
                .matcher(word)
                .replaceAll(found -> {
                    String part = found.group();
                    return Matcher.quoteReplacement(
                            unescaped(part.startsWith("\\") ? part : inner(part)));
                });
    }

    private static String inner(String quoted) {
        return quoted.substring(1, quoted.length() - 1);
    }

    private static String unescaped(String text) {
        return text.replaceAll("\\\\(?:\\n|(.))", "$1");
    }
}
