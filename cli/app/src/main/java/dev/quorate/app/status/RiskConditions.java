package dev.quorate.app.status;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reports causes of a future outage, which the members' responses do not show.
record RiskConditions(StoredClusterState state, ClusterSpec spec, ClusterView view) {
    private static final long FREE_BYTES_LOW = 1L << 30;

    /// A shorter history is harmless, and usual for a new cluster.
    private static final long UNCOMPACTED_REVISIONS = 10_000;

    /// Longer than any usual `--auto-compaction-retention`.
    private static final Duration UNCOMPACTED_AGE = Duration.ofDays(7);

    List<Condition> all() throws IOException {
        var conditions = new ArrayList<Condition>();
        if (spec instanceof ManagedSpec managed) {
            for (var host : view.hosts()) {
                disk(host, false).ifPresent(conditions::add);
                // A full disk is also low, so that the earlier warning is not reported as resolved.
                disk(host, true).filter(_ -> host.diskFull()).ifPresent(conditions::add);
            }
            rotation().ifPresent(conditions::add);
            // With more members in the spec, the missing ones are already reported.
            if (managed.members() == 2 && view.voters().size() == 2) {
                conditions.add(
                        Condition.of(
                                        Type.MEMBERS_MISSING,
                                        "the cluster has 2 voters, so any failure loses quorum")
                                .withRemedy("quorate cluster scale 3 -c " + spec.name()));
            }
        }
        LatestBackup.read(state).flatMap(this::compaction).ifPresent(conditions::add);
        return conditions;
    }

    /// Warns when a second copy of the database would not fit, which a defragmentation needs. The
    /// free space decides, because a member may be unable to log why it exited.
    private Optional<Condition> disk(HostView host, boolean full) {
        var free = host.diagnostics().freeBytes().orElse(Long.MAX_VALUE);
        var needed = Math.max(FREE_BYTES_LOW, host.answered().map(Answered::dbSize).orElse(0L));
        if (!host.owned() || free >= needed) {
            return Optional.empty();
        }
        var member = host.identity().orElseThrow().member();
        var message =
                !full
                        ? "the disk of %s is almost full"
                        : host.answered().isPresent()
                                ? "the disk of %s is full, so etcd will exit"
                                : "%s cannot run because its disk is full";
        return Optional.of(
                Condition.of(
                                full ? Type.DISK_FULL : Type.DISK_LOW,
                                member,
                                (message + ": %s free in %s on host %s")
                                        .formatted(
                                                member,
                                                Text.size(free),
                                                host.spec().dataDir(),
                                                host.name()))
                        .withRemedy(
                                "free disk space on host %s, or enlarge the volume\nquorate member quarantine list -c %s  # quarantined data uses space"
                                        .formatted(host.name(), spec.name())));
    }

    private Optional<Condition> rotation() throws IOException {
        try {
            return Optional.of(state.openPki().rotation().phase())
                    .filter(phase -> phase != Phase.NONE)
                    .map(phase ->
                            Condition.of(Type.CA_ROTATION_INCOMPLETE, phase.describe())
                                    .withRemedy(
                                            phase.nextCommand(spec.name())
                                                    + (phase == Phase.STARTED
                                                            ? "  # once every client trusts the new"
                                                                    + " CA"
                                                            : "")));
        } catch (UncheckedIOException | OperatorException unreadable) {
            // The outage of a shared state has its own condition.
            if (state.store().problem().isEmpty()) {
                throw unreadable;
            }
            return Optional.empty();
        }
    }

    private Optional<Condition> compaction(LatestBackup last) {
        var revisions = last.revision() - Math.max(0, last.compactRevision());
        var flags = spec.managed().map(managed -> managed.etcd().flags()).orElse(Map.of());
        var never = last.compactRevision() <= 0;
        var since = last.compactedBy().orElse(last.takenAt());
        if (revisions < UNCOMPACTED_REVISIONS
                || (!never && since.plus(UNCOMPACTED_AGE).isAfter(last.takenAt()))
                || !flags.getOrDefault("auto-compaction-retention", "0").equals("0")) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Type.NOT_COMPACTED,
                                "the cluster has %s, so the database grows until etcd rejects writes (%s revisions in the last backup)"
                                        .formatted(
                                                never
                                                        ? "never been compacted"
                                                        : "not been compacted since "
                                                                + Text.time(since),
                                                Text.number(revisions)))
                        .withRemedy(
                                spec.external().isPresent()
                                        ? "start etcd with --auto-compaction-retention=12h, unless"
                                                + " its clients compact"
                                        : "quorate cluster apply -c %s -f SPEC  # with auto-compaction-retention: 12h in etcd.flags"
                                                .formatted(spec.name())));
    }
}
