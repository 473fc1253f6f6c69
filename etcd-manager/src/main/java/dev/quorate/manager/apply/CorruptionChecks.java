package dev.quorate.manager.apply;

import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Enables etcd's corruption checks: a member compares itself with its peers at startup, and the
/// leader compares compaction hashes. They are off by default in every version so far
/// (`server/embed/config.go`). Without them, a diverged member would appear healthy.
final class CorruptionChecks {
    private static final String GATES = "feature-gates";
    private static final String INITIAL_FLAG = "experimental-initial-corrupt-check";
    private static final String INITIAL_GATE = "InitialCorruptCheck";

    private CorruptionChecks() {}

    /// Adds the checks to the spec's flags. A setting in the spec takes precedence, whether it uses
    /// the flag or the feature gate.
    static Map<String, String> added(EtcdVersion version, Map<String, String> flags) {
        var all = new TreeMap<>(flags);
        if (version.minor() >= 6) {
            var gates = gates(flags.getOrDefault(GATES, ""));
            for (var check : checks(version).entrySet()) {
                if (!flags.containsKey(check.getKey())) {
                    gates.putIfAbsent(check.getValue(), "true");
                }
            }
            all.put(
                    GATES,
                    gates.entrySet().stream()
                            .map(gate -> gate.getKey() + "=" + gate.getValue())
                            .collect(Collectors.joining(",")));
        } else {
            checks(version).keySet().forEach(flag -> all.putIfAbsent(flag, "true"));
        }
        return all;
    }

    /// Returns whether the spec's flags leave the initial check to Quorate.
    static boolean initialIsDefault(Map<String, String> flags) {
        return !flags.containsKey(INITIAL_FLAG)
                && !gates(flags.getOrDefault(GATES, "")).containsKey(INITIAL_GATE);
    }

    /// Maps each check's flag to the feature gate that replaced it in 3.6. 3.7 supports only the
    /// gates, and 3.4 has no compaction hash check.
    private static Map<String, String> checks(EtcdVersion version) {
        var checks = new LinkedHashMap<String, String>();
        checks.put(INITIAL_FLAG, INITIAL_GATE);
        if (version.minor() >= 5) {
            checks.put("experimental-compact-hash-check-enabled", "CompactHashCheck");
        }
        return checks;
    }

    private static Map<String, String> gates(String text) {
        var gates = new LinkedHashMap<String, String>();
        Arrays.stream(text.split(","))
                .map(gate -> gate.strip().split("=", 2))
                .filter(gate -> !gate[0].isEmpty())
                .forEach(gate -> gates.put(gate[0], gate.length == 2 ? gate[1] : "true"));
        return gates;
    }
}
