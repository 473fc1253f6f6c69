package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.PlanStep;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Keeps a new member from getting its data from a leader in doubt. The copy would give wrong data
/// a majority.
///
/// Each run compares the leader's HashKV with that of the other voters before it first needs the
/// leader's data, and again for another leader. If any differs, most of the voters that respond,
/// and at least two, must have the leader's. A comparison that cannot be made blocks only during a
/// CORRUPT alarm or a known mismatch.
record LeaderCheck(PlanContext context) {
    /// How long the daemon keeps a refusal before it compares again. Hashing pauses writes.
    static final Duration REPEAT_AFTER = Duration.ofMinutes(10);

    /// Returns what must come before a new member copies the leader's data: a comparison, a wait or
    /// a refusal.
    ///
    /// @param reason why a member is added
    Optional<Decision> beforeCopy(String reason) {
        return check(reason, this::verdict);
    }

    /// Like [#beforeCopy], for a voter that is removed before its replacement is added. The leader
    /// must keep its majority without a healthy one, or an interrupted run could not resume.
    Optional<Decision> beforeRemoval(MemberView leaving, String reason) {
        return check(reason, leader -> verdict(leader).or(() -> neededForMajority(leaving)));
    }

    /// @param verdict returns the refusal that follows from the last comparison
    private Optional<Decision> check(
            String reason, Function<MemberView, Optional<Decision>> verdict) {
        Optional<MemberView> found = context.view().leader();
        if (found.isEmpty()) {
            return Optional.of(waitForLeader());
        }
        MemberView leader = found.get();
        Optional<Decision> refusal = verdict.apply(leader);
        if (compared(leader) || (refusal.isPresent() && repeatIsNotDue(leader))) {
            return refusal;
        }
        if (context.view().voters().size() == 1) {
            return refusal.or(() -> uncompared(leader, new Problem("it is the only voter")));
        }
        // The daemon's monitoring only opens the run that compares. It keeps the step that it is
        // after, to which its backoff and the fence apply.
        if (refusal.isEmpty() && context.operation().id().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                context.guard()
                        .check(
                                comparisonOf(leader),
                                reason + "; a new member copies the leader's data"));
    }

    /// Refuses to remove a healthy voter if the wrong data would then have half of the votes.
    Optional<Decision> neededForMajority(MemberView leaving) {
        List<MemberView> inDoubt = evidence().inDoubt(context.view());
        if (!leaving.healthy() || inDoubt.contains(leaving)) {
            return Optional.empty();
        }
        List<MemberView> staying =
                responding().stream().filter(voter -> !voter.equals(leaving)).toList();
        List<MemberView> differing = staying.stream().filter(inDoubt::contains).toList();
        if (differing.isEmpty() || staying.size() > 2 * differing.size()) {
            return Optional.empty();
        }
        String wrong = differing.getFirst().member().label();
        return Optional.of(
                new Refuse(
                        ErrorCode.LEADER_IN_DOUBT,
                        "cannot remove %s, because no majority would agree without it: %s"
                                .formatted(leaving.member().label(), mismatch()),
                        context.advice().replaceMember(wrong)));
    }

    /// Returns whether a learner may have its data from a member in doubt. That member may have led
    /// for a moment, unless this run has added the learner after the comparison of this term.
    boolean mayHaveCopiedDamage() {
        if (!evidence().showsDamage(context.view())) {
            return false;
        }
        PlanStep comparison = comparisonOf(context.view().leader().orElseThrow());
        return context.operation().done().stream()
                .dropWhile(step -> !step.equals(comparison))
                .noneMatch(PlanStep.AddLearner.class::isInstance);
    }

    private DataEvidence evidence() {
        return context.history().evidence();
    }

    private List<MemberView> responding() {
        return context.view().voters().stream()
                .filter(voter -> voter.answered().isPresent())
                .toList();
    }

    private Decision waitForLeader() {
        return context.waitOut(
                "waiting for a leader",
                new Refuse(
                        ErrorCode.NO_LEADER,
                        "cannot add a member: the cluster has no known leader",
                        Subcommand.CLUSTER_STATUS.on(context.spec().name())));
    }

    private PlanStep comparisonOf(MemberView leader) {
        return PlanStep.CompareData.ofLeader(
                leader.member().id(),
                leader.member().label(),
                context.view().membership().orElseThrow().raftTerm());
    }

    /// Returns whether this run has compared the leader. While damage is known, that must have been
    /// in this term; see [#mayHaveCopiedDamage].
    private boolean compared(MemberView leader) {
        List<PlanStep> done = context.operation().done();
        if (evidence().showsDamage(context.view())) {
            return done.contains(comparisonOf(leader));
        }
        return done.stream()
                .filter(PlanStep::comparesLeader)
                .anyMatch(step -> ((PlanStep.CompareData) step).id().equals(leader.member().id()));
    }

    private Optional<DataEvidence.Attempt> lastAttempt(MemberView leader) {
        return evidence().attempt().filter(last -> last.leader().equals(leader.member().id()));
    }

    private boolean repeatIsNotDue(MemberView leader) {
        Optional<DataEvidence.Attempt> last = lastAttempt(leader);
        if (last.isEmpty() || !context.operation().unattended()) {
            return false;
        }
        return Duration.between(last.get().at(), context.now()).abs().compareTo(REPEAT_AFTER) < 0;
    }

    private Optional<Decision> verdict(MemberView leader) {
        if (evidence().inDoubt(context.view()).contains(leader)) {
            return Optional.of(refuse(leader, mismatch()));
        }
        return lastAttempt(leader)
                .flatMap(DataEvidence.Attempt::obstacle)
                .flatMap(obstacle -> uncompared(leader, obstacle));
    }

    private Optional<Decision> uncompared(MemberView leader, Problem obstacle) {
        if (!evidence().showsDamage(context.view())) {
            return Optional.empty();
        }
        boolean known = !evidence().inDoubt(context.view()).isEmpty();
        return Optional.of(
                refuse(
                        leader,
                        "%s, and the leader cannot be compared with the other voters: %s"
                                .formatted(
                                        known ? mismatch() : "etcd has raised a CORRUPT alarm",
                                        obstacle)));
    }

    private String mismatch() {
        return evidence().comparison().orElseThrow().describe(context.view());
    }

    private Refuse refuse(MemberView leader, String cause) {
        return new Refuse(
                ErrorCode.LEADER_IN_DOUBT,
                "cannot add a member, because it would copy the data of the leader %s: %s"
                        .formatted(leader.member().label(), cause),
                remedy(leader));
    }

    private Remedy remedy(MemberView leader) {
        List<MemberView> inDoubt = evidence().inDoubt(context.view());
        if (!inDoubt.contains(leader)) {
            return context.corruptionRemedy();
        }
        DataComparison last = evidence().comparison().orElseThrow();
        if (last.majority() && !inDoubt.containsAll(responding())) {
            return context.advice().replaceMember(leader.member().label());
        }
        return context.advice().withoutMajority();
    }
}
