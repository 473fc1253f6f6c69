package dev.quorate.app.status.rules;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.app.status.model.PodFacts;
import dev.quorate.app.status.rules.PodFault.Cause;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.plan.OutageAdvice;

import java.util.List;
import java.util.Optional;

/// Chooses the commands for the pods of a StatefulSet. Without an inspection of the pods, it
/// advises no change: a pod that seems to have failed may have the only copy of the data.
record PodRemedies(ClusterFacts facts) {
    /// Returns the steps that lead to an inspection, unless the pods were inspected.
    Optional<Remedy> inspection() {
        return switch (facts.pods()) {
            case PodFacts.Skipped _ ->
                    Optional.of(command(Subcommand.CLUSTER_STATUS).comment("inspects the pods"));
            case PodFacts.Unavailable(var problem) -> Optional.of(regainAccess(problem));
            case PodFacts.Inspected _ -> Optional.empty();
        };
    }

    private Remedy regainAccess(NodeProblem problem) {
        return problem.remedy()
                .or(command(Subcommand.DR_RUNBOOK).comment("if Quorate cannot get access"));
    }

    private List<PodFault> pods() {
        return PodRules.pods(facts);
    }

    /// Returns the remedy for an unhealthy member whose pod shows no fault.
    Remedy forMember(MemberStatus member) {
        if (inspection().isPresent()) {
            return inspection().get();
        }
        if (anyAhead()) {
            return recover();
        }
        return PodRules.podOf(facts, member).map(this::logs).orElse(command(Subcommand.DR_RUNBOOK));
    }

    /// Returns the remedy for a member whose data differs from that of the majority. That majority
    /// may have started empty.
    Remedy forDifferentData(String member) {
        return inspection()
                .orElse(
                        Remedy.check(
                                        "check that the other pods have the data to keep, and did"
                                                + " not start empty")
                                .then(command(Subcommand.MEMBER_REPLACE).with(member)));
    }

    /// Returns the remedy for a cluster without quorum.
    Remedy forOutage() {
        if (inspection().isPresent()) {
            return inspection().get();
        }
        if (pods().stream().anyMatch(pod -> pod.pod().survivor())) {
            return recover();
        }
        Remedy first =
                pods().stream()
                        .filter(pod -> mayStart(pod) || awaitsKubernetes(pod))
                        .map(this::forPod)
                        .collect(Remedy.inOrder());
        if (first.isEmpty() && pods().stream().allMatch(pod -> pod.cause() == Cause.NONE)) {
            first = Remedy.check("check the network between the pods, and from this machine");
        }
        return first.then(recover());
    }

    private static boolean awaitsKubernetes(PodFault pod) {
        return List.of(Cause.NOT_CREATED, Cause.PENDING, Cause.NODE_SILENT).contains(pod.cause());
    }

    Remedy forPod(PodFault pod) {
        if (facts.manager().operation().isPresent()) {
            return Subcommand.OPS_LIST.run().comment("an operation is in progress");
        }
        if (anyAhead() || (pod.pod().survivor() && !hasQuorum())) {
            return recover();
        }
        if (pod.pod().survivor()) {
            // With quorum, the recovery runs only from a named member.
            Remedy compare =
                    command(Subcommand.DR_RECOVER_QUORUM)
                            .with("--from", pod.name(), "--dry-run")
                            .comment("compares the volumes, and changes nothing");
            return compare.then(when("only if the other pods have the data to keep", repair(pod)));
        }
        return repair(pod);
    }

    /// Like [#forPod], but also says how to release a survivor without a recovery.
    Remedy forBlock(PodFault pod) {
        if (!pod.pod().survivor() || hasQuorum() || facts.manager().operation().isPresent()) {
            return forPod(pod);
        }
        return forPod(pod).or(pod.pod().release().comment("only if no pod has lost its volume"));
    }

    private Remedy repair(PodFault pod) {
        if (mayStart(pod)) {
            return on(Subcommand.MEMBER_START, pod).comment("releases the pod with its data");
        }
        return switch (pod.cause()) {
            case SURPLUS -> pod.pod().release().comment("lets Kubernetes delete the pod");
            case NOT_CREATED -> pod.pod().kubectl("describe statefulset").with(statefulSetOf(pod));
            case NODE_SILENT ->
                    pod.pod().kubectl("get nodes").comment("bring the node back").or(abandon(pod));
            case PENDING -> schedule(pod);
            case NEVER_SERVED ->
                    recover()
                            .comment(
                                    "before the pod starts again; compares the volumes, and asks"
                                            + " first")
                            .or(
                                    pod.pod()
                                            .kubectl("describe pod")
                                            .with(pod.name())
                                            .comment(
                                                    "if the cluster is new, and this pod has never"
                                                            + " run"));
            case UNKNOWN -> investigate(pod);
            case AHEAD -> recover();
            case NONE,
                    STOPPED,
                    SEPARATE,
                    LEARNER,
                    REMOVED,
                    NO_MEMBER,
                    EMPTIED,
                    ROLLED_BACK,
                    FOREIGN_DATA,
                    CORRUPT ->
                    replace(pod, pod.node().hasBlock() ? "finishes the repair" : "");
        };
    }

    private static String statefulSetOf(PodFault pod) {
        return pod.name().substring(0, pod.name().lastIndexOf('-'));
    }

    /// Returns whether a pod has a block and a usable member. Most pods must not be empty, because
    /// they can form a cluster that overwrites it.
    private boolean mayStart(PodFault pod) {
        boolean inRepair =
                facts.pods() instanceof PodFacts.Inspected pods
                        && pods.inRepair().equals(Optional.of(pod.name()));
        long empty = pods().stream().filter(PodFault::hasLostData).count();
        return pod.node().hasBlock()
                && (pod.cause() == Cause.STOPPED || pod.cause() == Cause.NONE)
                && !(inRepair && hasQuorum())
                && 2 * empty < pods().size();
    }

    private Remedy abandon(PodFault pod) {
        if (!hasQuorum() || obstacle(pod).isPresent()) {
            return Remedy.NONE;
        }
        return on(Subcommand.MEMBER_REPLACE, pod)
                .overriding(SafetyCheck.UNREACHABLE_HOSTS)
                .comment("only if the node is powered off");
    }

    private Remedy schedule(PodFault pod) {
        Optional<NodeProblem> claim = pod.pod().volumeProblem();
        if (claim.isPresent()) {
            return steps(claim.get()).then(hasQuorum() ? replace(pod, "") : Remedy.NONE);
        }
        Remedy describe = pod.pod().kubectl("describe pod").with(pod.name()).comment("shows why");
        return hasQuorum()
                ? describe.or(when("if its volume is lost", replace(pod, "")))
                : describe;
    }

    private Remedy investigate(PodFault pod) {
        if (pod.needsOtherFix() && !pod.node().hasBlock()) {
            return logs(pod);
        }
        if (pod.node().hasBlock()) {
            return replace(pod, "finishes the repair");
        }
        return logs(pod).or(when("if it keeps crashing", replace(pod, "")));
    }

    private static Remedy when(String condition, Remedy remedy) {
        if (remedy.steps().size() <= 1) {
            return remedy.comment(condition);
        }
        return Remedy.check(condition + ":").then(remedy);
    }

    /// Returns the replacement of the pod's member, after the steps that remove an obstacle.
    private Remedy replace(PodFault pod, String comment) {
        if (!hasQuorum()) {
            return recover();
        }
        Remedy replace = on(Subcommand.MEMBER_REPLACE, pod).comment(comment);
        Optional<NodeProblem> obstacle = obstacle(pod);
        if (obstacle.isEmpty()) {
            return replace;
        }
        Remedy remedy = steps(obstacle.get());
        // Otherwise, the refusal names another command, or another pod must be repaired first.
        if (obstacle.get().remedy().steps().containsAll(Remedy.RETRY.steps())) {
            remedy = remedy.then(replace);
        }
        if (!pod.node().hasBlock()) {
            return remedy;
        }
        Remedy release = pod.pod().release().comment("only if the pod must go without a repair");
        return remedy.isEmpty() ? release : remedy.or(release);
    }

    /// Returns why the pod's member cannot be replaced now. The lack of quorum has its own
    /// condition.
    Optional<NodeProblem> obstacle(PodFault pod) {
        if (!(facts.pods() instanceof PodFacts.Inspected pods)
                || facts.manager().operation().isPresent()) {
            return Optional.empty();
        }
        return Optional.ofNullable(pods.obstacles().get(pod.name()))
                .filter(problem -> problem.code() != ErrorCode.QUORUM_UNCONFIRMED);
    }

    /// Returns the steps of a refusal, except those that would lead back to the status.
    private static Remedy steps(NodeProblem problem) {
        return problem.remedy()
                .without(step ->
                        step.runs(Subcommand.CLUSTER_STATUS)
                                || step.kind() == RemedyStep.Kind.REPEAT
                                || Remedy.RETRY.steps().contains(step));
    }

    boolean anyAhead() {
        return pods().stream().anyMatch(pod -> pod.cause() == Cause.AHEAD);
    }

    private boolean hasQuorum() {
        return facts.view().quorum().held();
    }

    private Remedy recover() {
        return OutageAdvice.recoverPods(facts.name());
    }

    private Remedy logs(PodFault pod) {
        return on(Subcommand.MEMBER_LOGS, pod);
    }

    private Remedy on(Subcommand subcommand, PodFault pod) {
        return command(subcommand).with(pod.name());
    }

    private Remedy command(Subcommand subcommand) {
        return subcommand.on(facts.name());
    }
}
