package dev.quorate.app.backup;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.KeyText;
import dev.quorate.backup.inspect.MassDeletion;
import dev.quorate.ShellText;
import dev.quorate.manager.spec.value.DnsLabel;

import java.time.Duration;
import java.time.Instant;

/// A burst of deletions under one prefix, with the commands that undo it.
///
/// @param keys the number of deletions
/// @param timed false if `from` and `until` are only bounds on the time of the burst
public record DeletionBurst(
        String lineage,
        String prefix,
        String prefixBase64,
        long keys,
        long firstRevision,
        long lastRevision,
        long revisionBefore,
        Instant from,
        Instant until,
        boolean timed,
        String restoreAll,
        String restoreKeys) {
    /// Describes a burst.
    ///
    /// @param clusterExists whether the keys can be restored into the original cluster
    /// @param onServers whether the hosts of a new cluster are for the operator to choose
    /// @param severalLineages whether a revision is ambiguous without its lineage
    /// @param options appended to the restore commands; empty or starting with a space
    public static DeletionBurst of(
            MassDeletion burst,
            String cluster,
            boolean clusterExists,
            boolean onServers,
            boolean severalLineages,
            String options) {
        var prefix = KeyText.of(burst.prefix());
        var target = (severalLineages ? burst.lineage() + "@" : "") + burst.revisionBefore();
        var restoreAll =
                onServers
                        ? "quorate restore plan -c %s --to-revision %s".formatted(cluster, target)
                        : "quorate restore run -c %s --to-revision %s --as %s --local 1"
                                .formatted(
                                        cluster, target, DnsLabel.withSuffix(cluster, "-before"));
        var keys =
                burst.deletions() == 1
                        ? new KeyScope.Key(burst.prefix())
                        : new KeyScope.Prefix(burst.prefix());
        var restoreKeys =
                "quorate restore keys -c %s%s --to-revision %s%s"
                        .formatted(
                                cluster,
                                ShellText.arguments(keys.option()),
                                target,
                                clusterExists ? " --into " + cluster : "");
        return new DeletionBurst(
                burst.lineage().text(),
                prefix,
                HistoryEntry.base64(burst.prefix()),
                burst.deletions(),
                burst.firstRevision(),
                burst.lastRevision(),
                burst.revisionBefore(),
                burst.from(),
                burst.until(),
                burst.timed(),
                restoreAll + options,
                restoreKeys + options);
    }

    /// Returns whether the prefix covers keys that an API server uses.
    public boolean overlapsKubernetes() {
        return prefix.matches("/?|/(registry|kubernetes\\.io|openshift\\.io)/.*");
    }

    public Duration duration() {
        return Duration.between(from, until);
    }
}
