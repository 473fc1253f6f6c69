package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reports causes of a future outage, which the members' responses do not show.
final class CapacityRules {
    static final List<Rule> ALL =
            List.of(CapacityRules::disks, Rule.single(CapacityRules::notCompacted));

    private static final long FREE_BYTES_LOW = 1L << 30;

    /// A shorter history is harmless, and usual for a new cluster.
    private static final long UNCOMPACTED_REVISIONS = 10_000;

    /// Longer than any usual `--auto-compaction-retention`.
    private static final Duration UNCOMPACTED_AGE = Duration.ofDays(7);

    private CapacityRules() {}

    /// Warns when a second copy of the database would not fit, which a defragmentation needs. The
    /// free space decides, because a member may be unable to log why it exited.
    static List<Condition> disks(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (HostView host : facts.view().hosts()) {
            long free = host.diagnostics().freeBytes().orElse(Long.MAX_VALUE);
            long needed =
                    Math.max(FREE_BYTES_LOW, host.answered().map(Answered::dbSize).orElse(0L));
            if (!host.owned() || free >= needed) {
                continue;
            }
            // A full disk is also low, so that the earlier warning is not reported as resolved.
            conditions.add(disk(facts, host, Reason.DISK_LOW, "the disk of %s is almost full"));
            if (host.diskFull()) {
                String message =
                        host.answered().isPresent()
                                ? "the disk of %s is full, so etcd will exit"
                                : "%s cannot run because its disk is full";
                conditions.add(disk(facts, host, Reason.DISK_FULL, message));
            }
        }
        return conditions;
    }

    /// @param problem has `%s` for the member
    private static Condition disk(
            ClusterFacts facts, HostView host, Reason reason, String problem) {
        String member = host.dataOwner().orElseThrow().member();
        String message =
                "%s: %s free in %s on host %s"
                        .formatted(
                                problem.formatted(member),
                                Text.size(host.diagnostics().freeBytes().orElseThrow()),
                                host.spec().dataDir(),
                                host.name());
        return Condition.of(reason, member, message)
                .withRemedy(
                        Remedy.check(
                                        "free disk space on host %s, or enlarge the volume, and check the status again"
                                                .formatted(host.name()))
                                .then(
                                        Subcommand.MEMBER_QUARANTINE_LIST
                                                .on(facts.name())
                                                .comment(
                                                        "if space is still short: lists old member"
                                                                + " data")));
    }

    static Optional<Condition> notCompacted(ClusterFacts facts) {
        if (facts.store().lastBackup().isEmpty()) {
            return Optional.empty();
        }
        LatestBackup last = facts.store().lastBackup().get();
        var revisions = last.revision() - Math.max(0, last.compactRevision());
        var flags =
                facts.spec()
                        .desiredSettings()
                        .map(ClusterSpec.EtcdSettings::flags)
                        .orElse(Map.of());
        var never = last.compactRevision() <= 0;
        var since = last.compactedBy().orElse(last.takenAt());
        if (revisions < UNCOMPACTED_REVISIONS
                || (!never && since.plus(UNCOMPACTED_AGE).isAfter(last.takenAt()))
                || !flags.getOrDefault("auto-compaction-retention", "0").equals("0")) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.NOT_COMPACTED,
                                "the cluster has %s, so the database grows until etcd rejects writes (%s revisions in the last backup)"
                                        .formatted(
                                                never
                                                        ? "never been compacted"
                                                        : "not been compacted since "
                                                                + Text.time(since),
                                                Text.number(revisions)))
                        .withRemedy(
                                switch (facts.spec()) {
                                    case AdoptedSpec _ ->
                                            Remedy.check(
                                                    "start etcd with"
                                                        + " --auto-compaction-retention=12h, unless"
                                                        + " its clients compact");
                                    case ManagedSpec _ ->
                                            Subcommand.CLUSTER_APPLY
                                                    .on(facts.name())
                                                    .with("-f", "SPEC")
                                                    .comment(
                                                            "with auto-compaction-retention: 12h in"
                                                                    + " etcd.flags");
                                }));
    }
}
