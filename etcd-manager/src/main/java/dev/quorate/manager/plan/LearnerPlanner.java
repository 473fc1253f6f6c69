package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent.Promote;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Repair;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Brings a learner from the member list to its vote, or takes it back: an abandoned learner blocks
/// every later addition, since etcd allows one at a time.
record LearnerPlanner(PlanContext situation) {
    /// What a new member takes to serve once it has its data, and a small database to be opened.
    private static final Duration SOON = Duration.ofSeconds(1);

    Optional<Decision> decide() {
        return situation.view().learners().stream().findFirst().map(this::careFor);
    }

    private Decision careFor(MemberView learner) {
        if (situation.operation().intent() instanceof Remove(var victim)
                && victim.equals(learner.member().id())) {
            return takeBack(learner, "it was asked for");
        }
        var join = situation.history().explaining(learner.member());
        if (situation.operation().intent() instanceof Repair && (join.isEmpty() || !wanted())) {
            return straySeenUnasked(learner);
        }
        if (join.isEmpty() && !promotedByName(learner)) {
            return stray(learner);
        }
        var voters = situation.view().voters().size();
        if (voters > situation.spec().members() && !promotedByName(learner)) {
            return takeBack(
                    learner,
                    "%d voters are wanted, there are %d"
                            .formatted(situation.spec().members(), voters));
        }
        return switch (learner.state()) {
            case UNSTARTED -> begin(learner, join);
            case CRASHED -> restart(learner);
            case LOST, CORRUPT -> takeBack(learner, "its data was lost before it had a vote");
            case LEARNING, HEALTHY -> promote(learner);
            case UNRESPONSIVE -> beginAnew(learner).orElseGet(() -> await(learner));
            case UNKNOWN ->
                    promotedByName(learner) && learner.answered().isPresent()
                            ? promote(learner)
                            : await(learner);
        };
    }

    /// A new member tells its name through the log, and serves once it has read that there. What
    /// the leader had applied before it sent its database never comes by the log: the member waits
    /// for it in vain, for 7 s (`publishV3` and `ReqTimeout` in `server/etcdserver`, 3.4 to 3.7).
    /// Started once more on the data that it has by then, it reads its own name at once.
    private Optional<Decision> beginAnew(MemberView learner) {
        return learner.host()
                .filter(at -> waitsInVain(learner, at))
                .map(at ->
                        situation
                                .gate()
                                .pass(
                                        new StopMember(at.host().name(), PlanContext.memberOf(at)),
                                        "it has its data and waits for an answer that it has"
                                                + " missed: a second start is quicker"));
    }

    private boolean waitsInVain(MemberView learner, HostView at) {
        var operation = situation.operation();
        var soon = operation.lastEffectAt().plus(SOON).plus(situation.transferTime());
        return !learner.member().name().isEmpty()
                && at.identity().filter(who -> who.stage() == DataOwner.Stage.STARTED).isPresent()
                && learner.logCaughtUp(situation.view().appliedIndexMax())
                && operation.starts().getOrDefault(at.host().name(), 0) == 1
                && !situation.now().isBefore(soon);
    }

    /// Whether a vote is missing, or is about to: that of a lost member whose successor comes
    /// first.
    private boolean wanted() {
        var voters = situation.view().voters();
        return voters.size() < situation.spec().members()
                || (voters.size() == situation.spec().members()
                        && voters.stream().anyMatch(voter -> !voter.mayServeAgain()));
    }

    /// One that was never started is what a call leaves that was held up: after a while, in which
    /// another hand may still be about to start it, it is removed. One that runs is a person's.
    private Decision straySeenUnasked(MemberView learner) {
        if (mayHaveStarted(learner)) {
            return stray(learner);
        }
        var patience = situation.transferPatience();
        var ailment = situation.history().vigil().ailments().get(learner.member().id());
        var seen = ailment == null ? Duration.ZERO : ailment.lasting();
        if (seen.compareTo(patience) >= 0) {
            return takeBack(learner, "nobody waits for it, and it was never started");
        }
        return new Wait(
                "learner %s (%s) is a stray: nobody waits for it; it is removed unless it starts"
                        .formatted(
                                learner.member().label(),
                                String.join(", ", learner.member().peerUrls())),
                situation.now().plus(patience).minus(seen),
                true);
    }

    /// A learner tells its name only once it has all data: until then its place shows that it runs,
    /// if we know its place.
    private static boolean mayHaveStarted(MemberView learner) {
        return !learner.member().name().isEmpty()
                || learner.host().isEmpty()
                || learner.answered().isPresent()
                || learner.host()
                        .filter(at ->
                                at.running() || (at.data() != Data.NONE && !left(at, learner)))
                        .isPresent();
    }

    /// Whether what is there is another's who had the place before.
    private static boolean left(HostView at, MemberView learner) {
        return at.identity()
                .flatMap(DataOwner::id)
                .filter(id -> !id.equals(learner.member().id()))
                .isPresent();
    }

    private boolean promotedByName(MemberView learner) {
        return situation.operation().intent() instanceof Promote(var id)
                && id.equals(learner.member().id());
    }

    /// etcd's calls carry no fencing token: a membership call held up on its way can arrive after
    /// another manager has finished. What it leaves is named, and never given a vote.
    private Decision stray(MemberView learner) {
        return new Refuse(
                ErrorCode.STRAY_LEARNER,
                "learner %s (%s) was not added by this manager"
                        .formatted(
                                learner.member().label(),
                                String.join(", ", learner.member().peerUrls())),
                "remove it: quorate member remove %s -c %s; or give it its vote: quorate member"
                                .formatted(learner.member().id(), situation.spec().name())
                        + " promote %s -c %s"
                                .formatted(learner.member().id(), situation.spec().name()));
    }

    private Decision begin(MemberView learner, Optional<Join> join) {
        var at = learner.host();
        if (at.isEmpty() || join.isEmpty()) {
            return await(learner);
        }
        var host = at.get().host().name();
        var member = join.get().member();
        if (at.get().identity().filter(this::permitted).isEmpty()) {
            return at.get().vacant()
                    ? situation
                            .gate()
                            .pass(
                                    new PrepareHost(
                                            host,
                                            member,
                                            situation.history().incarnation(),
                                            Optional.of(learner.member().id())),
                                    "its place is empty")
                    : takeBack(learner, "host %s is not empty".formatted(host));
        }
        return situation
                .gate()
                .pass(
                        new StartMember(host, member, new StartMode.Join(peers(learner, member))),
                        "a learner does not count for the quorum");
    }

    private boolean permitted(DataOwner identity) {
        return identity.ours() && identity.stage() == DataOwner.Stage.PERMITTED;
    }

    private List<Peer> peers(MemberView learner, String member) {
        return situation.view().members().stream()
                .map(seen ->
                        new Peer(
                                seen.member().id().equals(learner.member().id())
                                        ? member
                                        : seen.member().name(),
                                seen.member().peerUrls().getFirst()))
                .toList();
    }

    private Decision restart(MemberView learner) {
        var at = learner.host().orElseThrow();
        if (at.identity().filter(this::permitted).isPresent()) {
            return takeBack(learner, "host %s has data from before".formatted(at.host().name()));
        }
        var decision = situation.resume(at, "the learner's process ended");
        return decision instanceof Refuse
                ? takeBack(
                        learner,
                        "it does not stay up%s"
                                .formatted(
                                        at.trouble()
                                                .map(HostView.Trouble::text)
                                                .map(text -> ": " + text)
                                                .orElse("")))
                : decision;
    }

    private Decision promote(MemberView learner) {
        if (!learner.caughtUp(situation.view().appliedIndexMax())) {
            return await(learner);
        }
        return situation
                .gate()
                .pass(
                        new PromoteLearner(learner.member().id(), learner.member().label()),
                        "it has caught up");
    }

    private Decision await(MemberView learner) {
        var deadline = waitedSince(learner).plus(situation.transferPatience());
        if (situation.now().isBefore(deadline)) {
            return new Wait(
                    "learner %s is catching up%s"
                            .formatted(learner.member().label(), progress(learner)),
                    deadline);
        }
        return takeBack(
                learner,
                "it did not catch up within %d s"
                        .formatted(situation.transferPatience().toSeconds()));
    }

    /// Outside an operation nobody has done anything for it: it counts how long it has been seen
    /// so.
    private Instant waitedSince(MemberView learner) {
        var operation = situation.operation();
        if (!operation.id().isEmpty()) {
            return operation.lastEffectAt();
        }
        var ailment = situation.history().vigil().ailments().get(learner.member().id());
        return ailment == null ? situation.now() : situation.now().minus(ailment.lasting());
    }

    /// What is said while somebody only watches must not change with every look.
    private String progress(MemberView learner) {
        return learner.answered()
                .filter(_ -> !situation.operation().id().isEmpty())
                .map(said ->
                        ": %d entries behind"
                                .formatted(
                                        Math.max(
                                                0,
                                                situation.view().appliedIndexMax()
                                                        - said.appliedIndex())))
                .orElse("");
    }

    /// What a person wants to have a vote is theirs to take away.
    private Decision takeBack(MemberView learner, String reason) {
        if (promotedByName(learner)) {
            var id = learner.member().id();
            var name = situation.spec().name();
            return new Refuse(
                    ErrorCode.LEARNER_NOT_READY,
                    "learner %s cannot have its vote: %s"
                            .formatted(learner.member().label(), reason),
                    "see what it does: quorate cluster status -c %2$s; or remove it: quorate member remove %1$s -c %2$s"
                            .formatted(id, name));
        }
        return situation
                .gate()
                .pass(
                        new RemoveMember(learner.member().id(), learner.member().label()),
                        "the learner is taken back: " + reason);
    }
}
