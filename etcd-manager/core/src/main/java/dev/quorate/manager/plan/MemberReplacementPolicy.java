package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RollbackDetector;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Replaces lost members automatically: after a grace period, within a daily limit, and one at a
/// time.
record MemberReplacementPolicy(PlanContext context) {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration HOUR = Duration.ofHours(1);

    /// The number of failed additions per hour after which no more learners are added.
    private static final int JOINS_MAX = 3;

    /// Returns the next replacement step for each lost voter, or the reason why it is not replaced
    /// yet.
    List<Decision> decide() {
        return context.view().voters().stream()
                .filter(seen -> kind(seen).isPresent())
                .filter(seen ->
                        seen.host().filter(new RestartPolicy(context)::mayTouch).isPresent())
                .map(seen -> replace(seen, kind(seen).orElseThrow()))
                .toList();
    }

    /// Classifies a lost voter. If the member record is missing too, the disk may not be mounted,
    /// which only an operator can determine.
    private Optional<Kind> kind(MemberView seen) {
        if (seen.state() == State.LOST || seen.state() == State.CORRUPT) {
            if (seen.host().flatMap(HostView::dataOwner).isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    RollbackDetector.knownRolledBack(
                                    seen.member().id(),
                                    context.history().remediation().conditions())
                            ? Kind.ROLLED_BACK
                            : Kind.DATA_LOST);
        }
        return seen.state() == State.UNKNOWN
                        && seen.host().filter(host -> !host.reachable()).isPresent()
                ? Optional.of(Kind.HOST_INSPECTION_FAILED)
                : Optional.empty();
    }

    private Decision replace(MemberView lost, Kind kind) {
        return whenDue(
                lost,
                kind,
                reason -> new MembershipPlanner(context).replacing(lost, Optional.empty(), reason));
    }

    /// Applies the grace period and the limits.
    ///
    /// @param replacement decides the next step, given the reason
    Decision whenDue(MemberView lost, Kind kind, Function<String, Decision> replacement) {
        var rules = context.spec().replacement();
        var lasting = context.history().remediation().durationOf(lost.member().id(), kind);
        var grace =
                switch (kind) {
                    case HOST_INSPECTION_FAILED -> rules.hostLost();
                    case DATA_LOST,
                            ROLLED_BACK,
                            DOWN,
                            UNRESPONSIVE,
                            RECORD_MISMATCH,
                            UNSTARTED,
                            LEARNING ->
                            rules.dataLost();
                };
        if (!rules.automatic()) {
            return manualReplacement(
                    lost,
                    ErrorCode.AUTO_REPLACEMENT_DISABLED,
                    "replacement.automatic is false in the spec");
        }
        Optional<Refuse> obstacle =
                dailyLimitReached(lost)
                        .or(() ->
                                kind == Kind.HOST_INSPECTION_FAILED
                                        ? unsafeHostReplacement(lost)
                                        : Optional.empty())
                        .or(this::tooManyJoins);
        if (lasting.compareTo(grace) < 0) {
            Instant due = context.now().plus(grace).minus(lasting);
            String reason =
                    "replacing %s after a grace period of %s: %s"
                            .formatted(lost.member().label(), Text.duration(grace), describe(lost));
            if (obstacle.isPresent()) {
                // The obstacle may end in time, so it is no refusal yet.
                return new Wait(obstacle.get().problem(), due, Wait.Kind.IDLE);
            }
            return Wait.before(action(lost, kind), reason, due);
        }
        if (obstacle.isPresent()) {
            return obstacle.get();
        }
        return replacement.apply(
                "%s and the grace period of %s has expired"
                        .formatted(describe(lost), Text.duration(grace)));
    }

    private String action(MemberView lost, Kind kind) {
        String member = lost.member().label();
        if (kind != Kind.HOST_INSPECTION_FAILED) {
            return "Replacing " + member;
        }
        HostView spare = context.vacantHost(hostOf(lost).spec().zone()).orElseThrow();
        return "Moving %s to %s".formatted(member, spare.name());
    }

    private static String describe(MemberView lost) {
        var member = lost.member().label();
        return switch (lost.state()) {
            case LOST -> "the data of %s is missing".formatted(member);
            case CORRUPT ->
                    "the data of %s is corrupt%s"
                            .formatted(
                                    member,
                                    lost.host()
                                            .flatMap(HostView::exitCause)
                                            .map(why -> " (%s)".formatted(why.text()))
                                            .orElse(""));
            case UNKNOWN, HEALTHY, LEARNING, UNRESPONSIVE, UNSTARTED, CRASHED ->
                    "the host of %s is unreachable".formatted(member);
        };
    }

    /// Enforces the daily limit. With more voters than desired, the replacement has already been
    /// promoted, so the removal does not count again.
    private Optional<Refuse> dailyLimitReached(MemberView lost) {
        var spent =
                RemediationState.countWithin(
                        context.history().remediation().replacements(), DAY, context.now());
        if (spent < context.spec().replacement().maxPerDay()
                || context.view().voters().size() > context.desiredVoters()) {
            return Optional.empty();
        }
        return Optional.of(
                manualReplacement(
                        lost,
                        ErrorCode.REPLACEMENT_LIMIT,
                        "%s replaced in the last 24h and replacement.maxPerDay is %d"
                                .formatted(
                                        Text.count(spent, "member was", "members were"),
                                        context.spec().replacement().maxPerDay())));
    }

    /// Refuses to replace an unreachable host while others are failing too, because Quorate itself
    /// may be partitioned. Also requires a spare host.
    private Optional<Refuse> unsafeHostReplacement(MemberView lost) {
        var others =
                context.view().hosts().stream()
                        .filter(host ->
                                !host.spec().peerUrl().equals(hostOf(lost).spec().peerUrl()))
                        .filter(host -> !host.reachable() && context.memberAt(host).isPresent())
                        .map(host -> host.name())
                        .toList();
        var unhealthy =
                context.view().voters().stream()
                        .filter(seen -> !seen.member().id().equals(lost.member().id()))
                        .filter(seen -> !seen.healthy())
                        .map(seen -> seen.member().label())
                        .toList();
        if (!others.isEmpty() || !unhealthy.isEmpty()) {
            return Optional.of(
                    manualReplacement(
                            lost,
                            ErrorCode.POSSIBLE_PARTITION,
                            "other hosts or members are failing too, which suggests a network"
                                    + " partition: "
                                    + String.join(", ", others.isEmpty() ? unhealthy : others)));
        }
        return context.vacantHost().isPresent()
                ? Optional.empty()
                : Optional.of(
                        manualReplacement(
                                lost,
                                ErrorCode.NO_FREE_HOST,
                                "no spare host is available (%s)".formatted(context.whyNoSpare())));
    }

    private static HostView hostOf(MemberView lost) {
        return lost.host().orElseThrow();
    }

    Optional<Refuse> tooManyJoins() {
        var joins =
                RemediationState.countWithin(
                        context.history().remediation().additions(), HOUR, context.now());
        return joins < JOINS_MAX
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.JOIN_FAILED,
                                "no more members are added automatically: %d new members failed to join in the last hour"
                                        .formatted(joins),
                                Subcommand.CLUSTER_HISTORY
                                        .on(context.spec().name())
                                        .with("--steps")));
    }

    private Refuse manualReplacement(MemberView lost, ErrorCode code, String why) {
        boolean mayBeHealthy = lost.state() == State.UNKNOWN && !hostOf(lost).spec().local();
        return new Refuse(
                code,
                "%s, but the member is not replaced automatically: %s"
                        .formatted(describe(lost), why),
                mayBeHealthy
                        ? context.advice().forSilentMember(lost.member().label(), lost.host())
                        : Subcommand.MEMBER_REPLACE
                                .on(context.spec().name())
                                .with(lost.member().label()));
    }
}
