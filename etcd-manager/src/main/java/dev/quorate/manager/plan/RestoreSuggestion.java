package dev.quorate.manager.plan;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;

/// Builds the restore commands that errors and diagnoses suggest.
public final class RestoreSuggestion {
    private RestoreSuggestion() {}

    /// Returns the command that plans a restore of the latest point. For a cluster on servers it
    /// has no destination, because only the operator knows the new hosts; the plan explains them.
    public static String latest(ClusterSpec spec) {
        return "quorate restore plan -c %s --latest%s%s"
                .formatted(
                        spec.name(),
                        spec.onServers()
                                ? ""
                                : " --as %s --local %d"
                                        .formatted(
                                                DnsLabel.withSuffix(spec.name(), "-new"),
                                                spec.membersForNewCluster()),
                        spec.backup().recipients().isEmpty() ? "" : " --identity FILE");
    }
}
