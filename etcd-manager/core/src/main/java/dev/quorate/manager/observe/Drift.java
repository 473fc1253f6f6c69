package dev.quorate.manager.observe;

import dev.quorate.manager.host.InitialCheck;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Compares a running member's flags with the flags it would be started with now.
final class Drift {
    /// Flags that only affect how a member starts. etcd ignores the `initial-cluster` flags once it
    /// has data.
    private static final Set<String> STARTUP_ONLY_FLAGS =
            Set.of("data-dir", "initial-cluster", "initial-cluster-state", "initial-cluster-token");

    private Drift() {}

    /// @param commandLine the program and its arguments
    /// @param expected the expected flags
    static List<String> between(List<String> commandLine, List<String> expected) {
        var runs =
                flags(
                        commandLine.stream()
                                .skip(1)
                                .filter(argument ->
                                        expected.contains(argument)
                                                || !InitialCheck.skips(argument))
                                .toList());
        var should = flags(expected);
        var differences = new ArrayList<String>();
        should.forEach((name, value) -> {
            var actual = runs.get(name);
            if (actual == null) {
                differences.add("--%s=%s is missing".formatted(name, value));
            } else if (!actual.equals(value)) {
                differences.add("--%s is %s, expected %s".formatted(name, actual, value));
            }
        });
        runs.forEach((name, value) -> {
            if (!should.containsKey(name)) {
                differences.add("--%s=%s is not in the spec".formatted(name, value));
            }
        });
        return differences;
    }

    /// Parses Go-style flags: one or two dashes, with the value after `=` or in the next argument.
    private static Map<String, String> flags(List<String> arguments) {
        var flags = new LinkedHashMap<String, String>();
        for (var index = 0; index < arguments.size(); index++) {
            var argument = arguments.get(index);
            var text = argument.substring(dashes(argument));
            var equals = text.indexOf('=');
            var name = equals < 0 ? text : text.substring(0, equals);
            var next = index + 1 < arguments.size() ? arguments.get(index + 1) : "-";
            if (equals >= 0) {
                flags.put(name, text.substring(equals + 1));
            } else if (next.startsWith("-")) {
                flags.put(name, "true");
            } else {
                flags.put(name, next);
                index++;
            }
        }
        STARTUP_ONLY_FLAGS.forEach(flags::remove);
        return flags;
    }

    private static int dashes(String argument) {
        if (argument.startsWith("--")) {
            return 2;
        }
        return argument.startsWith("-") ? 1 : 0;
    }
}
