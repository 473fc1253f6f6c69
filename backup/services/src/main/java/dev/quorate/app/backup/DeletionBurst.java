package dev.quorate.app.backup;

import dev.quorate.Interruption;
import dev.quorate.KeyText;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletion;
import dev.quorate.manager.spec.value.DnsLabel;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A burst of deletions under one prefix, with the commands that undo it.
///
/// @param excluded the prefixes of other deletions below `prefix` in the same revisions
/// @param routine true if the keys keep coming and going, as locks and queue items do
/// @param kubernetes true if a key is below the prefix of a Kubernetes API server
/// @param keys the number of deletions
/// @param timed false if `from` and `until` are only bounds on the time of the burst
/// @param restoreKeys copies all keys below the prefix as they were at `revisionBefore`
/// @param revert undoes exactly these deletions; empty for Kubernetes keys, and unless they are in
///   the history of a running cluster
public record DeletionBurst(
        LineageId lineage,
        String prefix,
        String prefixBase64,
        List<String> excluded,
        boolean routine,
        boolean kubernetes,
        long keys,
        long firstRevision,
        long lastRevision,
        long revisionBefore,
        Instant from,
        Instant until,
        boolean timed,
        Remedy restoreAll,
        Remedy restoreKeys,
        Optional<Remedy> revert) {
    /// Describes a burst.
    ///
    /// @param clusterExists whether the keys can be restored into the original cluster
    /// @param inLiveHistory whether the running cluster has these revisions in its history
    /// @param onServers whether the hosts of a new cluster are for the operator to choose
    /// @param severalLineages whether a revision is ambiguous without its lineage
    /// @param options appended to the restore commands
    public static DeletionBurst of(
            MassDeletion burst,
            String cluster,
            boolean clusterExists,
            boolean inLiveHistory,
            boolean onServers,
            boolean severalLineages,
            List<String> options) {
        Interruption.check();
        var prefix = KeyText.of(burst.prefix());
        var target = (severalLineages ? burst.lineage() + "@" : "") + burst.revisionBefore();
        Remedy restoreAll =
                onServers
                        ? Subcommand.RESTORE_PLAN.on(cluster).with("--to-revision", target)
                        : Subcommand.RESTORE_RUN
                                .on(cluster)
                                .with("--to-revision", target)
                                .with(
                                        "--as",
                                        DnsLabel.withSuffix(cluster, "-before"),
                                        "--local",
                                        1);
        var keys =
                burst.deletions() == 1
                        ? new KeyScope.Key(burst.prefix())
                        : new KeyScope.Prefix(burst.prefix());
        Remedy restoreKeys =
                Subcommand.RESTORE_KEYS
                        .on(cluster)
                        .withAll(keys.option())
                        .with("--to-revision", target);
        if (clusterExists) {
            restoreKeys = restoreKeys.with("--into", cluster);
        }
        Optional<Remedy> revert = Optional.empty();
        if (inLiveHistory && !burst.kubernetes()) {
            revert =
                    Optional.of(
                            Subcommand.REVERT
                                    .on(cluster)
                                    .withAll(burst.selection().arguments())
                                    .with(
                                            "--revisions",
                                            burst.revisions().argument(severalLineages))
                                    .withAll(options));
        }
        return new DeletionBurst(
                burst.lineage(),
                prefix,
                HistoryEntry.base64(burst.prefix()),
                burst.excluded().stream().map(other -> KeyText.of(other.bytes())).toList(),
                burst.routine(),
                burst.kubernetes(),
                burst.deletions(),
                burst.firstRevision(),
                burst.lastRevision(),
                burst.revisionBefore(),
                burst.from(),
                burst.until(),
                burst.timed(),
                restoreAll.withAll(options),
                restoreKeys.withAll(options),
                revert);
    }

    public Duration duration() {
        return Duration.between(from, until);
    }
}
