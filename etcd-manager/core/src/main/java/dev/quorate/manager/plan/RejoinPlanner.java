package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.plan.model.RejoinProgress.Stage;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/// Gives a node or a pod of an adopted cluster a new member, with the same name and the owner's
/// unchanged settings:
///
/// 1. Pass the [LeaderCheck], stop and block etcd, and remove the old member. [QuorumGuard] puts
///    the stop before the removal.
/// 2. Quarantine the data.
/// 3. Add a learner.
/// 4. Write a log header with the learner's ID, so that etcd ignores its bootstrap flags.
/// 5. Start etcd, and promote the learner when it has caught up.
/// 6. Compare its HashKV with that of another voter.
///
/// Each decision checks what all later steps need, so that a refusal comes before the first change.
/// etcd is blocked whenever the node has no log of a current member.
///
/// A learner that exits after each of its starts is removed, and the repair ends. Another learner
/// would run with the same settings, so only a new command adds one.
///
/// @param old the member to replace, or [MemberId#NONE]
record RejoinPlanner(PlanContext context, HostView host, MemberId old) {
    /// The default `TimeoutStartSec` of systemd, and the startup probe of kubeadm, which fails for
    /// a learner.
    private static final Duration UNIT_START_MAX = Duration.ofSeconds(90);

    private static final Duration POD_START_MAX = Duration.ofMinutes(4);

    Decision decide(String reason) {
        Optional<MemberView> member = context.memberAt(host);
        boolean hasNewMember = member.isPresent() && !member.get().member().id().equals(old);
        if (hasNewMember && !member.get().member().learner()) {
            return verify(member.get());
        }
        var checks = new NodeChecks(context);
        Optional<Refuse> obstacle = checks.beforeEachStep(host);
        if (obstacle.isEmpty() && !hasNewMember) {
            obstacle = checks.beforeAdding(host);
        }
        if (obstacle.isPresent()) {
            return context.refuseOrWait(obstacle.get());
        }
        if (hasNewMember) {
            return join(member.get());
        }
        if (member.isEmpty() && learnerFailed()) {
            return block("the learner was removed").orElseGet(this::joinFailed);
        }
        if (member.isEmpty()) {
            return clear(reason + mountWarning()).orElseGet(this::add);
        }
        var removal = new PlanStep.RemoveMember(old, member.get().member().label());
        Decision next =
                context.yieldLeadership(member.get(), reason)
                        .orElseGet(() -> context.guard().check(removal, reason + mountWarning()));
        return new MembershipPlanner(context).removeForReplacement(member.get(), next, reason);
    }

    private NodeView node() {
        return host.requireNode();
    }

    private NodeView.Setup setup() {
        return node().setup().orElseThrow();
    }

    private RejoinProgress progress() {
        return context.history().remediation().rejoin();
    }

    private boolean startsExhausted() {
        return progress().startsOn(host.name()) >= PlanContext.STARTS_MAX;
    }

    /// Returns whether the last learner has failed, and no operator has asked for another since.
    private boolean learnerFailed() {
        boolean startedByThisRun = context.operation().starts().containsKey(host.name());
        return startsExhausted() && (startedByThisRun || context.operation().unattended());
    }

    private Refuse joinFailed() {
        String cluster = context.spec().name();
        return new Refuse(
                ErrorCode.JOIN_FAILED,
                "the new member on %s failed to join after %d starts, and was removed; etcd stays stopped there"
                        .formatted(host.label(), progress().learnerStarts()),
                Subcommand.MEMBER_LOGS
                        .on(cluster)
                        .with(host.name())
                        .then(
                                Subcommand.MEMBER_ADD
                                        .on(cluster)
                                        .with(host.name())
                                        .comment("after fixing the cause")));
    }

    private String mountWarning() {
        String change = host.diagnostics().otherVolume();
        return change.isEmpty() ? "" : "; a volume may not be mounted: " + change;
    }

    private Optional<Decision> block(String reason) {
        if (node().blocked()) {
            return Optional.empty();
        }
        return Optional.of(
                context.guard()
                        .check(new PlanStep.StopMember(host.name(), node().member()), reason));
    }

    private Optional<Decision> clear(String reason) {
        return block(reason).or(this::quarantine);
    }

    private Optional<Decision> quarantine() {
        if (host.data() == HostView.Data.NONE) {
            return Optional.empty();
        }
        return Optional.of(
                context.guard()
                        .check(
                                new PlanStep.QuarantineData(
                                        host.name(), node().member(), "replaced"),
                                node().pod().isPresent()
                                        ? "the old data stays on the volume, in quarantine-*"
                                        : "the old data stays in %s/quarantine-*"
                                                .formatted(setup().dataDir())));
    }

    private Decision add() {
        if (context.operation().intent() instanceof Intent.Repair) {
            Optional<Refuse> limit = new MemberReplacementPolicy(context).tooManyJoins();
            if (limit.isPresent()) {
                return limit.get();
            }
        }
        return new MembershipPlanner(context)
                .add(host, "the new member keeps the name and the peer URL");
    }

    private Decision join(MemberView learner) {
        var learners = new LearnerPlanner(context);
        RejoinProgress progress = progress();
        if (node().unread()) {
            // Only a released pod has an unread volume. If it has no log of the learner, the wait
            // ends.
            return node().hasBlock()
                    ? block("an earlier stop was interrupted").orElseThrow()
                    : learners.promote(learner);
        }
        if (!host.hasLogOf(learner.member().id())) {
            String reason = "etcd must not run without the learner's log";
            // An ID that may have acknowledged entries never gets a second log.
            if (!learner.isUnstartedLearner() || !progress.learnerUnused()) {
                return block(reason).orElseGet(() -> learners.remove(learner, "its data was lost"));
            }
            return clear(reason).orElseGet(() -> writeHeader(learner));
        }
        if (learner.state() == State.CORRUPT
                || (node().blocked() && progress.isAt(host.name(), Stage.STOPPED))) {
            return learners.remove(learner, "it has failed to join");
        }
        if (node().activity() == Activity.RUNNING) {
            return learners.promote(learner);
        }
        if (startsExhausted()) {
            return learners.remove(learner, "it keeps exiting");
        }
        return learners.checkLeader(learner).orElseGet(this::start);
    }

    private Decision writeHeader(MemberView learner) {
        String reason = "a log header with the learner's ID lets etcd join with unchanged settings";
        if (setup().runsApi()) {
            reason +=
                    "; this restarts the node's API server, controller manager and scheduler, which"
                            + " may have cached an empty cluster";
        }
        return context.guard()
                .check(
                        new PlanStep.PrepareHost(
                                host.name(),
                                node().member(),
                                context.history().incarnation(),
                                Optional.of(learner.member().id())),
                        reason);
    }

    private Decision start() {
        String reason = "a learner does not count toward quorum";
        Optional<Duration> limit =
                startMax().filter(allowed -> context.transferTime().compareTo(allowed) > 0);
        if (limit.isPresent()) {
            reason +=
                    "; on a slow network, the transfer can exceed the %s that etcd has to start %s"
                            .formatted(
                                    Text.duration(limit.get()),
                                    node().pod().isPresent()
                                            ? "before a probe kills it"
                                            : "by default");
        }
        return context.guard()
                .check(
                        new PlanStep.StartMember(
                                host.name(),
                                PlanContext.memberOf(host),
                                new PlanStep.StartMode.Resume()),
                        reason);
    }

    private Optional<Duration> startMax() {
        if (node().pod().isPresent()) {
            return node().pod().get().startMax();
        }
        return Optional.of(setup().staticPod() ? POD_START_MAX : UNIT_START_MAX);
    }

    /// Waits for the promoted member to be healthy, and compares its data with another voter's.
    /// HashKV blocks a member's writes, so the leader is the last choice.
    private Decision verify(MemberView voter) {
        String name = voter.member().label();
        if (!voter.healthy()) {
            String cluster = context.spec().name();
            return context.waitForStart(
                    "waiting for %s to become healthy".formatted(name),
                    PlanContext.TIMEOUT,
                    Rejection.by(voter, context.view()),
                    new Refuse(
                            ErrorCode.NOT_SERVING,
                            "%s was promoted, but is not healthy".formatted(name),
                            Subcommand.MEMBER_LOGS
                                    .on(cluster)
                                    .with(name)
                                    .then(
                                            Subcommand.MEMBER_REPLACE
                                                    .on(cluster)
                                                    .with(name)
                                                    .comment("if the member cannot recover"))));
        }
        MemberId id = voter.member().id();
        boolean compared =
                context.operation().done().stream()
                        .anyMatch(step ->
                                step instanceof PlanStep.CompareData done
                                        && !done.comparesLeader()
                                        && done.id().equals(id));
        Optional<MemberView> other =
                context.view().voters().stream()
                        .filter(seen -> seen.healthy() && !seen.equals(voter))
                        .min(Comparator.comparing(context::leads));
        if (compared || other.isEmpty()) {
            // An alarm outlives the member that has raised it.
            Set<String> alarms = context.view().alarms().keySet();
            return new Converged(
                    context.healthyVoters()
                            + (alarms.isEmpty()
                                    ? ""
                                    : ", but etcd rejects writes until the %s alarm is disarmed"
                                            .formatted(String.join(" and ", alarms))));
        }
        Membership.Member reference = other.get().member();
        return context.guard()
                .check(
                        new PlanStep.CompareData(
                                id, name, reference.id(), reference.label(), Optional.empty()),
                        "both must report the same HashKV; hashing pauses a member's clients");
    }
}
