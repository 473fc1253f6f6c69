package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.MoveLeader;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Replace;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;
import java.util.function.Predicate;

/// Brings a founded cluster to what is wanted, one step at a time, in this order:
///
/// 1. start members whose data is intact; with no quorum, that is all that is ever done,
/// 2. write down ids that etcd has given out,
/// 3. clear hosts of members that the cluster no longer has,
/// 4. bring a learner to its vote, or take it back,
/// 5. replace, remove and add voters,
/// 6. wait until every voter serves.
///
/// Steps 2 to 4 finish what an interrupted round left, so that at most one change of membership is
/// ever under way.
record ReconcilePlanner(PlanContext situation) {
    Decision decide() {
        var view = situation.view();
        var quorum =
                view.quorum().held()
                        && view.membership().filter(list -> list.confirmed()).isPresent();
        var missing =
                quorum
                        ? Optional.<Decision>empty()
                        : Optional.of(new QuorumLossDiagnosis(situation).missing());
        return startIntact(missing.filter(Wait.class::isInstance).isPresent())
                .or(() -> missing)
                .or(this::latch)
                .or(this::clearLeftovers)
                .or(() -> new LearnerPlanner(situation).decide())
                .or(() -> new MembershipPlanner(situation).decide())
                .or(this::moveLeader)
                .orElseGet(this::settled);
    }

    /// @param awaited whether those that run may come to a quorum in a moment
    private Optional<Decision> startIntact(boolean awaited) {
        return situation
                .leastStarted(
                        situation.view().hosts().stream()
                                .filter(at -> !leaving(at))
                                .filter(at -> joinedOrStarted(at)),
                        awaited)
                .map(at -> situation.resume(at, "its data is intact"));
    }

    static boolean joinedOrStarted(HostView at) {
        return at.identity()
                .map(who -> who.stage() == Stage.JOINED || who.stage() == Stage.STARTED)
                .orElse(false);
    }

    /// A member that the operation takes out is not started on the way.
    private boolean leaving(HostView at) {
        var victim =
                switch (situation.operation().intent()) {
                    case Replace replace -> Optional.of(replace.victim());
                    case Remove remove -> Optional.of(remove.victim());
                    case Intent.Reconcile _,
                            Intent.Repair _,
                            Intent.Create _,
                            Intent.Restore _,
                            Intent.Promote _,
                            Intent.Start _,
                            Intent.Stop _,
                            Intent.Restart _,
                            Intent.MoveLeader _,
                            Intent.Destroy _ ->
                            Optional.<MemberId>empty();
                };
        return victim.isPresent() && at.identity().flatMap(DataOwner::id).equals(victim);
    }

    Optional<Decision> latch() {
        for (var seen : situation.view().members()) {
            var identity = seen.host().flatMap(HostView::identity).filter(DataOwner::ours);
            var said = seen.answered();
            if (identity.isEmpty() || said.isEmpty()) {
                continue;
            }
            if (identity.get().stage() == Stage.STARTED
                    && identity.get().id().map(seen.member().id()::equals).orElse(true)) {
                return Optional.of(
                        situation
                                .gate()
                                .pass(
                                        new RecordMemberId(
                                                seen.host().get().host().name(),
                                                identity.get().member(),
                                                seen.member().id(),
                                                said.get().clusterId()),
                                        "it answers under this id"));
            }
        }
        return Optional.empty();
    }

    /// After a reboot a volume may have another number, and an empty mount point must still be told
    /// from it later. Nothing waits for that.
    Optional<Decision> latchOnVolume() {
        return situation.view().members().stream()
                .filter(MemberView::healthy)
                .flatMap(seen -> seen.host().stream())
                .filter(at -> at.data() == HostView.Data.PRESENT)
                .filter(at -> !at.signs().otherVolume().isEmpty())
                .flatMap(
                        at -> at.answered().stream().flatMap(said -> latchAgain(at, said).stream()))
                .findFirst();
    }

    private Optional<Decision> latchAgain(HostView at, Answered said) {
        return at.identity()
                .filter(DataOwner::ours)
                .filter(who -> who.stage() == Stage.JOINED)
                .filter(who -> who.id().equals(Optional.of(said.member())))
                .map(who ->
                        situation
                                .gate()
                                .pass(
                                        new RecordMemberId(
                                                at.host().name(),
                                                who.member(),
                                                said.member(),
                                                said.clusterId()),
                                        "its volume has another number than before"));
    }

    private Optional<Decision> clearLeftovers() {
        return clearLeftovers(_ -> true);
    }

    /// @param mayTouch whether a host may be cleared
    Optional<Decision> clearLeftovers(Predicate<HostView> mayTouch) {
        for (var at : situation.view().hosts()) {
            if (!mayTouch.test(at)
                    || !at.reachable()
                    || at.identity().filter(who -> !who.ofOthers()).isEmpty()
                    || situation.belongs(at)
                    || hasAnother(at)
                    || situation.abandoned(at)) {
                continue;
            }
            var next = clear(at);
            if (!(next instanceof Proceed) || !mayGetAnother(at)) {
                return Optional.of(next);
            }
        }
        return Optional.empty();
    }

    /// Whoever has just removed it by another hand may be about to put another in its place, on the
    /// same directory and with the same certificates.
    private boolean mayGetAnother(HostView at) {
        return situation.operation().intent() instanceof Intent.Repair
                && situation.view().voters().size() < situation.spec().members()
                && at.identity()
                        .flatMap(DataOwner::id)
                        .filter(situation.history().vigil().voters()::contains)
                        .isPresent();
    }

    /// Another hand may have added it beside the record of the one before, and may be about to
    /// start it with the certificates of that one.
    private boolean hasAnother(HostView at) {
        return at.answered().flatMap(said -> situation.view().member(said.member())).isPresent()
                || situation.memberAt(at).isPresent();
    }

    /// A member that was removed ends by itself, or has no quorum any more within a second or two.
    /// One that keeps both is no leftover: see [SplitBrainCheck].
    private Decision clear(HostView at) {
        var member = PlanContext.memberOf(at);
        if (at.answered().filter(said -> said.linearizable()).isPresent()) {
            return new Wait(
                    "waiting for %s to end: the cluster no longer has this member"
                            .formatted(member),
                    situation.now().plus(PlanContext.PATIENCE));
        }
        var needed = mayBeNeeded(at, member);
        if (needed.isPresent() && situation.operation().unattended()) {
            return needed.get();
        }
        var reason =
                "the cluster no longer has this member"
                        + needed.map(refuse -> "; " + refuse.hazard()).orElse("");
        return situation
                .gate()
                .pass(
                        at.running()
                                ? new StopMember(at.host().name(), member)
                                : new QuarantineData(at.host().name(), member, "removed"),
                        at.running() ? reason : reason + "; nothing is deleted");
    }

    /// Unasked, nobody takes away what may be the only copy of acknowledged writes.
    private Optional<Refuse> mayBeNeeded(HostView at, String member) {
        var remedy =
                "compare the data first; then set it aside, which deletes nothing: quorate cluster"
                        + " apply -c "
                        + situation.spec().name();
        if (mostVotersAreGone()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.REMOVED_OUTSIDE,
                            "another hand has removed most voters, as --force-new-cluster does: %s may have acknowledged writes that the cluster lacks"
                                    .formatted(member),
                            remedy));
        }
        return at.identity()
                .flatMap(DataOwner::id)
                .flatMap(id -> new MembershipPlanner(situation).aheadOfQuorum(id, member))
                .map(ahead -> new Refuse(ahead.code(), ahead.hazard(), remedy));
    }

    /// Whether the list has lost the majority of those that have a vote according to the journal.
    private boolean mostVotersAreGone() {
        var known = situation.history().vigil().voters();
        var left = known.stream().filter(id -> situation.view().member(id).isPresent()).count();
        return left < known.size() - left;
    }

    private Optional<Decision> moveLeader() {
        if (!(situation.operation().intent() instanceof MoveLeader wanted)) {
            return Optional.empty();
        }
        var leader = situation.view().leader();
        if (leader.isEmpty()) {
            return Optional.of(
                    situation.waitFor(
                            "waiting for a leader",
                            PlanContext.PATIENCE,
                            new Refuse(
                                    ErrorCode.NO_LEADER,
                                    "no member says who leads",
                                    "quorate cluster status -c %s"
                                            .formatted(situation.spec().name()))));
        }
        var leaderId = leader.get().member().id();
        var arrived = wanted.to().map(leaderId::equals).orElse(!leaderId.equals(wanted.from()));
        if (arrived) {
            return Optional.of(new Converged("%s leads".formatted(leader.get().member().label())));
        }
        var target =
                wanted.to().isPresent()
                        ? situation.view().member(wanted.to().get()).filter(MemberView::healthy)
                        : situation.successorOf(leader.get());
        if (target.isEmpty()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.NO_SUCCESSOR,
                            "no healthy voter can take over the leadership",
                            "quorate cluster status -c %s".formatted(situation.spec().name())));
        }
        return Optional.of(
                situation
                        .gate()
                        .pass(
                                new PlanStep.MoveLeader(
                                        leader.get().member().id(),
                                        target.get().member().id(),
                                        target.get().member().label()),
                                "it was asked for"));
    }

    private Decision settled() {
        var unsettled = situation.unhealthyVoters();
        if (unsettled.isEmpty()) {
            return new Converged("%d voters serve".formatted(situation.view().voters().size()));
        }
        var notMounted = new DegradedConditions(situation).notMounted();
        if (notMounted.isPresent()) {
            return notMounted.get();
        }
        var name = situation.spec().name();
        return situation.waitFor(
                "waiting for %s to serve".formatted(String.join(", ", unsettled)),
                PlanContext.PATIENCE,
                new Refuse(
                        ErrorCode.NOT_SERVING,
                        "after %d s these members do not serve: %s"
                                .formatted(
                                        PlanContext.PATIENCE.toSeconds(),
                                        String.join(", ", unsettled)),
                        "read a log, or replace the member: quorate member replace %s -c %s"
                                .formatted(firstUnhealthy(), name)));
    }

    private String firstUnhealthy() {
        return situation.view().voters().stream()
                .filter(seen -> seen.state() != State.HEALTHY)
                .map(seen -> seen.member().label())
                .findFirst()
                .orElse("MEMBER");
    }
}
