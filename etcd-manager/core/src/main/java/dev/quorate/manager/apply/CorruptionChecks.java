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

    private CorruptionChecks() {}

    /// Adds the checks to the spec's flags. A setting in the spec takes precedence, whether it uses
    /// the flag or the feature gate.
    static Map<String, String> added(EtcdVersion version, Map<String, String> flags) {
        var all = new TreeMap<>(flags);
        if (version.usesFeatureGates()) {
            var gates = gates(flags.getOrDefault(GATES, ""));
            for (var check : version.corruptionChecks()) {
                if (!flags.containsKey(check.flag())) {
                    gates.putIfAbsent(check.gate(), "true");
                }
            }
            all.put(
                    GATES,
                    gates.entrySet().stream()
                            .map(gate -> gate.getKey() + "=" + gate.getValue())
                            .collect(Collectors.joining(",")));
        } else {
            version.corruptionChecks().forEach(check -> all.putIfAbsent(check.flag(), "true"));
        }
        return all;
    }

    /// Returns whether the spec's flags leave the initial check to Quorate.
    static boolean initialIsDefault(Map<String, String> flags) {
        return !flags.containsKey(EtcdVersion.INITIAL_CHECK.flag())
                && !gates(flags.getOrDefault(GATES, ""))
                        .containsKey(EtcdVersion.INITIAL_CHECK.gate());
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
