package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RollbackDetector;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What is done unasked, in this order:
///
/// 1. start members that ended and whose data is intact; with no quorum, that is all,
/// 2. finish what an interrupted change left: ids to write down, hosts to clear, a learner,
/// 3. take out a voter whose data or host has been lost for longer than its grace,
/// 4. add a member in the place of one that was taken out.
///
/// It never acts on doubt. What a person has stopped, paused or taken into maintenance is left
/// alone, and so is every member whose process runs: a frozen one, or one on a slow or full disk,
/// has lost nothing. Whatever keeps a cluster from being whole and is not acted upon is said, with
/// what a person can do about it.
///
/// @param written how many voters the specification names; the situation has the number that a
///   command has last applied
record RemediationPlanner(PlanContext situation, int written) {
    PlanResult decide() {
        var pause = situation.history().vigil().orders().pause();
        if (pause.isPresent()) {
            return PlanResult.alone(paused(pause.get()));
        }
        var restarts = new RestartPolicy(situation);
        var start = restarts.next();
        if (start.isPresent()) {
            return PlanResult.only(start.get());
        }
        var view = situation.view();
        if (!view.quorum().held() || view.membership().filter(list -> list.confirmed()).isEmpty()) {
            return withoutQuorum(restarts);
        }
        var upkeep = new ReconcilePlanner(situation);
        return upkeep.latch()
                .or(() -> upkeep.clearLeftovers(restarts::mayTouch))
                .or(() -> careForLearner(restarts))
                .map(first -> before(first, restarts))
                .orElseGet(() -> {
                    var concerns = concerns(restarts);
                    var next = wholeAgain(concerns);
                    return new PlanResult(
                            next instanceof Proceed ? next : upkeep.latchOnVolume().orElse(next),
                            Optional.of(concerns));
                });
    }

    /// What is refused may stand for long, and hides nothing else that is, or that waits for it.
    private PlanResult before(Decision first, RestartPolicy restarts) {
        if (!(first instanceof Refuse refuse)) {
            return PlanResult.only(first);
        }
        var standing = new ArrayList<Decision>(List.of(refuse));
        for (var concern : concerns(restarts)) {
            if (concern instanceof Refuse) {
                standing.add(concern);
            } else if (concern instanceof Proceed held) {
                standing.add(
                        new Refuse(
                                refuse.code(),
                                "until then nobody can %s: %s"
                                        .formatted(withoutSuccessor(held.step()), held.reason()),
                                refuse.remedy()));
            }
        }
        return new PlanResult(refuse, Optional.of(standing));
    }

    /// Who would take over changes with every write, and what is said must stay as it is.
    private static String withoutSuccessor(PlanStep step) {
        return step instanceof PlanStep.MoveLeader ? "move the leadership" : step.summary();
    }

    private Decision paused(Pause pause) {
        return new Refuse(
                ErrorCode.PAUSED,
                "nothing is done unasked since %s paused it: %s"
                        .formatted(pause.person(), pause.reason()),
                "quorate cluster resume %s".formatted(situation.spec().name()));
    }

    /// Members that are left alone on purpose, or that do not stay up, may be all that is missing.
    private PlanResult withoutQuorum(RestartPolicy restarts) {
        var ours =
                situation.view().hosts().stream()
                        .filter(at -> at.identity().map(DataOwner::ours).orElse(false))
                        .toList();
        var intact = ours.stream().filter(at -> at.data() == Data.PRESENT).count();
        var concerns = restarts.concerns();
        return intact > ours.size() / 2 && !concerns.isEmpty()
                ? PlanResult.only(concerns.getFirst())
                : PlanResult.alone(new QuorumLossDiagnosis(situation).missing());
    }

    private Optional<Decision> careForLearner(RestartPolicy restarts) {
        return learnerLeftAlone(restarts).isPresent()
                ? Optional.empty()
                : new LearnerPlanner(situation).decide();
    }

    /// Why a learner waits for a person. It is a change under way all the same: there is no other
    /// beside it.
    private Optional<Decision> learnerLeftAlone(RestartPolicy restarts) {
        return situation.view().learners().stream()
                .flatMap(learner -> learner.host().stream())
                .flatMap(at -> restarts.suspension(at).stream())
                .findFirst();
    }

    private List<Decision> concerns(RestartPolicy restarts) {
        var said = new ArrayList<Decision>(stopRolledBack(restarts));
        // Who takes no writes is worse off than who lacks a member.
        said.addAll(new AlarmDiagnosis(situation).concerns());
        learnerLeftAlone(restarts)
                .ifPresentOrElse(
                        said::add, () -> said.addAll(new ReplacementPolicy(situation).decide()));
        var acts = said.stream().anyMatch(Proceed.class::isInstance);
        growBack().filter(next -> !acts || next instanceof Refuse).ifPresent(said::add);
        said.addAll(restarts.concerns());
        said.addAll(new DegradedConditions(situation).all());
        notApplied().ifPresent(said::add);
        return said;
    }

    /// The first step there is; without any, what is to be said: first what will be over soon.
    private Decision wholeAgain(List<Decision> said) {
        return said.stream()
                .filter(Proceed.class::isInstance)
                .findFirst()
                .or(() -> said.stream().filter(RemediationPlanner::underWay).findFirst())
                .or(() -> said.stream().filter(Refuse.class::isInstance).findFirst())
                .or(() -> said.stream().findFirst())
                .orElseGet(() ->
                        new Converged(
                                "%d voters serve".formatted(situation.view().voters().size())));
    }

    /// One that runs with older data than it once had may vote twice: it is stopped, unless that
    /// would cost the quorum, and replaced like one whose data is damaged.
    private List<Decision> stopRolledBack(RestartPolicy restarts) {
        var ailments = situation.history().vigil().ailments();
        return situation.view().voters().stream()
                .filter(seen -> RollbackDetector.remembered(seen.member().id(), ailments))
                .filter(seen ->
                        seen.host()
                                .filter(HostView::running)
                                .filter(restarts::mayTouch)
                                .isPresent())
                .map(this::stopRolledBack)
                .toList();
    }

    private Decision stopRolledBack(MemberView seen) {
        var at = seen.host().orElseThrow();
        var member = seen.member().label();
        var decision =
                situation
                        .gate()
                        .pass(
                                new StopMember(at.host().name(), PlanContext.memberOf(at)),
                                "its data was rolled back: it has forgotten what it acknowledged");
        return decision instanceof Refuse refuse
                ? new Refuse(
                        ErrorCode.ROLLED_BACK,
                        "the data of %s was rolled back, so its id must not run; and %s"
                                .formatted(member, refuse.hazard()),
                        refuse.remedy())
                : decision;
    }

    private Optional<Decision> notApplied() {
        var applied = situation.spec().members();
        return written == applied
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.NOT_APPLIED,
                                "the specification names %d members, and %d are what a command has last asked for"
                                        .formatted(written, applied),
                                "quorate cluster apply -c " + situation.spec().name()));
    }

    private static boolean underWay(Decision decision) {
        return decision instanceof Wait wait && !wait.idle();
    }

    private Optional<Decision> growBack() {
        var view = situation.view();
        var wanted = situation.spec().members();
        var name = situation.spec().name();
        if (view.voters().size() >= wanted || !view.learners().isEmpty()) {
            return Optional.empty();
        }
        var vigil = situation.history().vigil();
        var known = vigil.voters();
        var elsewhere =
                known.stream()
                        .filter(id -> view.member(id).isEmpty())
                        .map(Object::toString)
                        .toList();
        var instead =
                view.voters().stream()
                        .filter(seen -> !known.contains(seen.member().id()))
                        .filter(seen -> situation.history().explaining(seen.member()).isEmpty())
                        .count();
        // Where an older journal was lost, the new one tells at least whom the daemon took out
        // itself.
        if (elsewhere.size() > instead || (known.isEmpty() && vigil.replacements().isEmpty())) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.REMOVED_OUTSIDE,
                            "%d voters are wanted and there are %d; %s"
                                    .formatted(
                                            wanted,
                                            view.voters().size(),
                                            known.isEmpty()
                                                    ? "no journal tells why"
                                                    : "another hand has removed "
                                                            + String.join(", ", elsewhere)),
                            "if they are to be %d again: quorate cluster apply -c %s"
                                    .formatted(wanted, name)));
        }
        return new ReplacementPolicy(situation)
                .tooManyJoins()
                .<Decision>map(refuse -> refuse)
                .or(() -> new MembershipPlanner(situation).grow(Optional.empty()));
    }
}
