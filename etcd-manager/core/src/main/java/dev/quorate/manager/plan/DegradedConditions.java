package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Reports the problems that automatic repair does not fix, each with a remedy for the operator.
record DegradedConditions(PlanContext context) {
    /// The number of restarts by systemd within minutes that counts as a crash loop.
    private static final int RESTARTS_MAX = 3;

    List<Decision> all() {
        var concerns = new ArrayList<Decision>();
        for (var seen : context.view().voters()) {
            ofVoter(seen).ifPresent(concerns::add);
        }
        tooMany().ifPresent(concerns::add);
        for (var host : context.view().hosts()) {
            crashLoop(host).or(() -> drift(host)).ifPresent(concerns::add);
        }
        return concerns;
    }

    Optional<Decision> ofVoter(MemberView seen) {
        return switch (seen.state()) {
            case UNRESPONSIVE -> Optional.of(unresponsive(seen));
            case UNKNOWN ->
                    seen.host().map(HostView::reachable).orElse(true)
                            ? Optional.of(unexplained(seen))
                            : Optional.empty();
            case LOST -> recordMissing(seen) ? Optional.of(notMounted(seen)) : Optional.empty();
            case UNSTARTED -> Optional.of(unstarted(seen));
            case HEALTHY -> seen.host().flatMap(host -> ofHealthy(seen, host));
            case CRASHED ->
                    seen.host().filter(context::livesElsewhere).map(host -> copied(seen, host));
            case LEARNING, CORRUPT -> Optional.empty();
        };
    }

    private Optional<Decision> ofHealthy(MemberView seen, HostView host) {
        if (inspectionFailed(host)) {
            return Optional.of(inspectionFailed(seen, host));
        }
        if (unrecorded(seen, host)) {
            return Optional.of(unrecorded(seen));
        }
        return Optional.empty();
    }

    /// Reports a member that systemd keeps restarting. Once systemd gives up, [RestartPolicy] takes
    /// over.
    private Optional<Decision> crashLoop(HostView host) {
        var member = PlanContext.memberOf(host);
        return host.running() && host.diagnostics().restarts() >= RESTARTS_MAX
                ? Optional.of(
                        new RestartPolicy(context)
                                .crashLoop(
                                        member,
                                        "%s is crash-looping: systemd has restarted it several times in the last 10m"
                                                .formatted(member),
                                        Subcommand.MEMBER_LOGS
                                                .on(context.spec().name())
                                                .with(member)))
                : Optional.empty();
    }

    private Refuse copied(MemberView seen, HostView host) {
        return new Refuse(
                ErrorCode.RECORD_MISMATCH,
                "cannot start %s on host %s: a copy of the member runs on another host, and both could vote"
                        .formatted(seen.member().label(), host.name()),
                Subcommand.MEMBER_REPLACE.on(context.spec().name()).with(seen.member().label()));
    }

    /// Returns whether inspection failed with an error. An occasional slow disk is not reported
    /// while the member is healthy.
    private static boolean inspectionFailed(HostView host) {
        return !host.reachable() && host.exitCause().isPresent() && !host.inspectionTimedOut();
    }

    private static boolean unrecorded(MemberView seen, HostView host) {
        return host.reachable()
                && host.dataOwner()
                        .filter(DataOwner::ours)
                        .filter(record -> record.id().map(seen.member().id()::equals).orElse(true))
                        .isEmpty();
    }

    private Refuse unrecorded(MemberView seen) {
        return new Refuse(
                ErrorCode.RECORD_MISMATCH,
                "%s is healthy but has no member record, so Quorate cannot restart it if it exits"
                        .formatted(seen.member().label()),
                Subcommand.MEMBER_REPLACE.on(context.spec().name()).with(seen.member().label()));
    }

    private Refuse inspectionFailed(MemberView seen, HostView host) {
        return new Refuse(
                ErrorCode.HOST_INSPECTION_FAILED,
                "%s is healthy, but Quorate cannot restart it if it exits: %s"
                        .formatted(seen.member().label(), host.inspectionError()),
                context.inspectionRemedy(host));
    }

    private Decision unresponsive(MemberView seen) {
        var member = seen.member().label();
        var copy =
                seen.host()
                        .filter(HostView::running)
                        .flatMap(HostView::exitCause)
                        .filter(HostView.ExitCause::corrupt);
        if (copy.isPresent()) {
            return new Refuse(
                    ErrorCode.DUPLICATE_MEMBER,
                    "a duplicate of another member is running in place of %s and could vote twice: %s"
                            .formatted(member, copy.get().text()),
                    Subcommand.MEMBER_STOP
                            .on(context.spec().name())
                            .with(member)
                            .then(
                                    Subcommand.MEMBER_REPLACE
                                            .on(context.spec().name())
                                            .with(member)));
        }
        var lasting =
                context.history()
                        .remediation()
                        .durationOf(seen.member().id(), MemberCondition.Kind.UNRESPONSIVE);
        if (lasting.compareTo(PlanContext.TIMEOUT) < 0) {
            return new Wait(
                    "waiting for %s to become healthy".formatted(member),
                    context.now().plus(PlanContext.TIMEOUT).minus(lasting));
        }
        return new Refuse(
                ErrorCode.NOT_SERVING,
                "%s %s%s; it is not replaced automatically, because the cause may be a frozen process, a slow or full disk, or a network partition"
                        .formatted(
                                member,
                                seen.host()
                                        .filter(HostView::unreadable)
                                        .map(host -> "is unresponsive: " + host.inspectionError())
                                        .orElse("is running but unresponsive"),
                                seen.host()
                                        .flatMap(HostView::foreignCluster)
                                        .map(other -> ": " + other.describe())
                                        .orElse("")),
                seen.host()
                        .filter(HostView::unreadable)
                        .map(host -> context.inspectionRemedy(host).then(lostDiskRemedy(member)))
                        .orElse(Subcommand.MEMBER_LOGS.on(context.spec().name()).with(member)));
    }

    /// Returns the remedy for a failed disk, which Quorate cannot distinguish from a slow or
    /// inaccessible one. The member's log is on the same disk, so reading it is not suggested.
    private Remedy lostDiskRemedy(String member) {
        return Subcommand.MEMBER_REPLACE
                .on(context.spec().name())
                .with(member)
                .comment("if the disk is lost");
    }

    private Refuse unexplained(MemberView seen) {
        var member = seen.member().label();
        var name = context.spec().name();
        var elsewhere = seen.host().map(host -> host.diagnostics().otherVolume()).orElse("");
        if (!elsewhere.isEmpty()) {
            return new Refuse(
                    ErrorCode.VOLUME_MISSING,
                    "the data volume of %s is missing and may not be mounted: %s"
                            .formatted(member, elsewhere),
                    mountOrReplace(member));
        }
        return new Refuse(
                ErrorCode.RECORD_MISMATCH,
                "%s is in the member list, but %s"
                        .formatted(
                                member,
                                seen.host()
                                        .map(host ->
                                                "host %s does not have its data%s"
                                                        .formatted(host.name(), owner(host)))
                                        .orElse("no host in the spec has its peer URL")),
                previousHost(seen)
                        .map(context::peerUrlRemedy)
                        .orElse(Subcommand.CLUSTER_STATUS.on(name)));
    }

    private Optional<HostView> previousHost(MemberView seen) {
        return seen.host().isPresent()
                ? Optional.empty()
                : context.view().hosts().stream()
                        .filter(host ->
                                host.dataOwner()
                                        .flatMap(DataOwner::id)
                                        .filter(seen.member().id()::equals)
                                        .isPresent())
                        .findFirst();
    }

    private static String owner(HostView host) {
        return host.dataOwner()
                .filter(DataOwner::isForeign)
                .map(dataOwner -> ": found " + dataOwner.owner())
                .orElse("");
    }

    /// Returns whether both the data and the member record are missing.
    static boolean recordMissing(MemberView seen) {
        return seen.state() == State.LOST && seen.host().flatMap(HostView::dataOwner).isEmpty();
    }

    /// Returns the refusal for the first voter whose disk may not be mounted. Only an operator can
    /// resolve it.
    Optional<Refuse> notMounted() {
        return context.view().voters().stream()
                .filter(DegradedConditions::recordMissing)
                .findFirst()
                .map(this::notMounted);
    }

    private Refuse notMounted(MemberView seen) {
        var member = seen.member().label();
        return new Refuse(
                ErrorCode.RECORD_MISMATCH,
                "the data and member record of %s are both missing on host %s: the disk may not be mounted"
                        .formatted(member, hostName(seen)),
                mountOrReplace(member));
    }

    private Remedy mountOrReplace(String member) {
        return Remedy.check("mount the volume; the daemon then starts the member")
                .then(
                        Subcommand.MEMBER_REPLACE
                                .on(context.spec().name())
                                .with(member)
                                .comment("if the volume is lost"));
    }

    private Refuse unstarted(MemberView seen) {
        var member = seen.member().label();
        var unreadable = seen.host().filter(host -> host.data() == Data.UNREADABLE).isPresent();
        return new Refuse(
                ErrorCode.NOT_STARTED,
                unreadable
                        ? "cannot read the data directory of %s on host %s"
                                .formatted(member, hostName(seen))
                        : "%s is a voter but has never been started".formatted(member),
                unreadable
                        ? Remedy.shell("chown -R USER")
                                .with(seen.host().orElseThrow().spec().dataDir())
                                .comment("USER runs etcd")
                                .then(lostDiskRemedy(member))
                        : Subcommand.MEMBER_REMOVE
                                .on(context.spec().name())
                                .with(member)
                                .comment("unless you start it yourself"));
    }

    private static String hostName(MemberView seen) {
        return seen.host().map(host -> host.name()).orElse("");
    }

    private Optional<Decision> tooMany() {
        var wanted = context.desiredVoters();
        var voters = context.view().voters().size();
        return voters <= wanted
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.TOO_MANY_VOTERS,
                                "too many voters: " + context.voterCounts(),
                                Subcommand.CLUSTER_APPLY.on(context.spec().name())));
    }

    /// Reports a member that runs with a different version or flags than the spec. Quorate neither
    /// restarts the member nor changes the spec automatically.
    private Optional<Decision> drift(HostView host) {
        Optional<EtcdVersion> desired = context.spec().desiredVersion();
        if (desired.isEmpty()
                || !host.dataOwner().map(DataOwner::ours).orElse(false)
                || !host.running()) {
            return Optional.empty();
        }
        var differences = new ArrayList<String>();
        EtcdVersion wanted = desired.get();
        var other = host.version().filter(version -> !version.equals(wanted));
        other.ifPresent(version ->
                differences.add("etcd version is %s, expected %s".formatted(version, wanted)));
        differences.addAll(host.diagnostics().drift());
        if (differences.isEmpty()) {
            return Optional.empty();
        }
        String member = PlanContext.memberOf(host);
        String cluster = context.spec().name();
        Remedy remedy =
                Subcommand.MEMBER_RESTART
                        .on(cluster)
                        .with(member)
                        .or(
                                Remedy.check(
                                        "change the spec to match, if the difference is intended"));
        if (other.isPresent()) {
            // A spec with an older version may come from an outdated state, so never advise a
            // downgrade.
            remedy = UpgradePath.command(cluster, Collections.max(List.of(wanted, other.get())));
        }
        return Optional.of(
                new Refuse(
                        ErrorCode.DRIFT,
                        "%s differs from the spec: %s"
                                .formatted(member, String.join("; ", differences)),
                        remedy));
    }
}
