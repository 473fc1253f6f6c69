package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/// Compacts, defragments each voter in turn, and disarms the NOSPACE alarm. It uses only what etcd
/// reports, so it also works for adopted clusters.
record DefragPlanner(PlanContext context, Intent.Defragment intent) {
    /// Even a new database has a few unused pages, which can be a large share of it.
    private static final long UNUSED_BYTES_MIN = 1 << 20;

    /// Room for one request of etcd's maximum size. With less, the alarm would return at once.
    private static final long HEADROOM_BYTES = 2 << 20;

    private static final Duration DISARM_TIMEOUT = Duration.ofSeconds(5);

    Decision decide() {
        var view = context.view();
        var status = Subcommand.CLUSTER_STATUS.on(context.spec().name());
        var begun = !context.operation().done().isEmpty();
        if (!begun && view.voters().stream().noneMatch(MemberView::healthy)) {
            return new Refuse(
                    ErrorCode.NO_QUORUM,
                    "cannot defragment: no member with quorum responds" + view.endpointProblem(),
                    status);
        }
        if (view.alarms().containsKey("CORRUPT")) {
            return new Refuse(
                    ErrorCode.CORRUPT,
                    "cannot defragment: etcd has raised a CORRUPT alarm",
                    context.corruptionRemedy());
        }
        // Waiting is not enough here, because the plan would omit a member whose size is unknown.
        if (!begun && !context.unhealthyVoters().isEmpty()) {
            return new Refuse(
                    ErrorCode.VOTERS_DOWN,
                    "cannot defragment while voters are not healthy: "
                            + String.join(", ", context.unhealthyVoters()),
                    status.comment(
                            "a member is also unresponsive until an interrupted defragmentation has"
                                    + " finished"));
        }
        var obstacle = unsafeVersion().or(new RollingChange(context, "defragment")::awaitVoters);
        if (obstacle.isPresent()) {
            return obstacle.get();
        }
        if (view.leader().isEmpty()) {
            return context.waitOut(
                    "waiting for a leader",
                    new Refuse(
                            ErrorCode.NO_QUORUM,
                            "cannot defragment: the members agree on no leader",
                            status));
        }
        var compact = new PlanStep.Compact(intent.compactTo());
        if (intent.compactTo() > 0 && !done(compact)) {
            return context.guard()
                    .check(
                            compact,
                            "discards all older revisions in etcd; clients can no longer read or"
                                    + " watch them");
        }
        return view.voters().stream()
                .filter(this::pending)
                .min(Comparator.comparing(context::leads))
                .map(this::turn)
                .or(this::disarm)
                .orElseGet(this::converged);
    }

    private Optional<Decision> unsafeVersion() {
        return context.view().answers().stream()
                .flatMap(status -> EtcdVersion.reported(status.version()).stream())
                .filter(version -> version.dataLossBug().isPresent())
                .findFirst()
                .map(version ->
                        new Refuse(
                                ErrorCode.UNSUPPORTED_VERSION,
                                "cannot defragment etcd %s: a crash during defragmentation corrupts data"
                                        .formatted(version),
                                Remedy.check(
                                        "upgrade etcd to %s, then run the same command again"
                                                .formatted(version.newestKnownPatch()))));
    }

    private boolean done(PlanStep step) {
        return context.operation().done().contains(step);
    }

    private static PlanStep defragment(MemberView voter) {
        return new PlanStep.Defragment(voter.member().id(), voter.member().label());
    }

    /// Returns whether the voter has yet to be defragmented. After an interruption, the sizes show
    /// which members are left.
    private boolean pending(MemberView voter) {
        var status = voter.answered().orElseThrow();
        var unused = status.dbSize() - status.dbSizeInUse();
        return !done(defragment(voter))
                && (intent.thresholdPercent() == 0
                        || (unused >= UNUSED_BYTES_MIN
                                && unused * 100 >= status.dbSize() * intent.thresholdPercent()));
    }

    private Decision turn(MemberView voter) {
        var status = voter.answered().orElseThrow();
        var size =
                intent.compactTo() > 0
                        ? "the database is " + Text.size(status.dbSize())
                        : "%s of %s is unused"
                                .formatted(
                                        Text.size(status.dbSize() - status.dbSizeInUse()),
                                        Text.size(status.dbSize()));
        var effect =
                context.view().voters().size() == 1
                        ? "it is the only voter, so ALL REQUESTS WAIT until it is done"
                        : "its clients wait until it is done";
        return context.yieldLeadership(voter, "the leader is next")
                .orElseGet(() -> context.guard().check(defragment(voter), size + "; " + effect));
    }

    private Optional<Decision> disarm() {
        if (!intent.disarm() || !context.view().alarms().containsKey(Alarm.NOSPACE)) {
            return Optional.empty();
        }
        var spec = context.spec();
        var raise =
                switch (spec) {
                    case ManagedSpec _ -> "raise etcd.quota in the spec and apply it";
                    case AdoptedSpec _ -> "raise etcd's --quota-backend-bytes";
                };
        var full =
                new Refuse(
                        ErrorCode.NOSPACE,
                        "the database is still full after defragmentation (%s), so the NOSPACE alarm stays active"
                                .formatted(Text.size(largest())),
                        Remedy.check("delete the keys that you do not need, or " + raise)
                                .then(Subcommand.CLUSTER_DEFRAG.on(spec.name())));
        var step = new PlanStep.DisarmAlarm();
        if (done(step)) {
            // A follower may not have applied the change yet.
            return Optional.of(
                    context.waitFor("waiting for the alarm to clear", DISARM_TIMEOUT, full));
        }
        // The quota of an adopted cluster is unknown. If it is still exceeded, etcd raises the
        // alarm again.
        return Optional.of(
                spec.desiredSettings()
                                .filter(etcd -> largest() + HEADROOM_BYTES > etcd.quotaBytes())
                                .isPresent()
                        ? full
                        : context.guard().check(step, "etcd accepts writes again"));
    }

    private long largest() {
        return context.view().answers().stream().mapToLong(Answered::dbSize).max().orElse(0);
    }

    private Decision converged() {
        var count =
                context.operation().done().stream()
                        .filter(PlanStep.Defragment.class::isInstance)
                        .count();
        return new Converged(
                count == 0
                        ? "no member has %d%% and at least 1 MiB of unused space"
                                .formatted(intent.thresholdPercent())
                        : "%s defragmented, database size %s"
                                .formatted(Text.count(count, "member"), Text.size(largest())));
    }
}
