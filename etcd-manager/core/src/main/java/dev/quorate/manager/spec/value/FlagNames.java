package dev.quorate.manager.spec.value;

import java.util.Set;
import java.util.stream.Collectors;

/// The flags that an etcd version lists in its `--help` output.
///
/// @param names the names without leading dashes
public record FlagNames(EtcdVersion version, Set<String> names) {
    private static final int SHOWN_MAX = 3;
    private static final String EXPERIMENTAL = "experimental-";

    public FlagNames {
        names = Set.copyOf(names);
    }

    public boolean has(EtcdFlag flag) {
        return names.contains(flag.name());
    }

    /// Suggests a fix for a flag that this version does not have.
    ///
    /// Checks for the same flag with or without the `experimental-` prefix first (3.6 renamed the
    /// flags that 3.7 removed, server/embed/config.go).
    public String remedyFor(EtcdFlag unknown) {
        var renamed =
                unknown.name().startsWith(EXPERIMENTAL)
                        ? unknown.name().substring(EXPERIMENTAL.length())
                        : EXPERIMENTAL + unknown.name();
        if (names.contains(renamed)) {
            return "in etcd %s the flag is named %s".formatted(version, renamed);
        }
        var near = new DidYouMean(unknown.name()).closest(names, SHOWN_MAX);
        return near.isEmpty()
                ? "remove the flag, or check the --help of etcd %s (quorate etcd list shows its path)"
                        .formatted(version)
                : near.stream().collect(Collectors.joining(", or ", "did you mean ", "?"));
    }
}
