package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The reasons not to change a member of an adopted cluster.
record NodeChecks(PlanContext context) {
    private static final int VOTERS_MIN = 3;
    private static final int VOTERS_MAX = 7;

    /// The peer URL of a pod, which an operator or a chart's scripts would re-create.
    private static final Pattern POD_URL =
            Pattern.compile(".*\\.svc(\\.cluster\\.local)?\\.?:\\d+");

    static Refuse refusal(NodeView.NodeProblem problem) {
        return new Refuse(problem.code(), problem.text(), problem.remedy());
    }

    private static Optional<Refuse> refuse(ErrorCode code, String problem, Remedy remedy) {
        return Optional.of(new Refuse(code, Text.printable(problem), remedy));
    }

    private ClusterView view() {
        return context.view();
    }

    private Remedy command(Subcommand subcommand) {
        return subcommand.on(context.spec().name());
    }

    private String kind() {
        return context.spec().isStatefulSet() ? "pod" : "node";
    }

    private Optional<HostView> anyNode(Predicate<NodeView.Obstacles> condition) {
        return view().hosts().stream()
                .filter(host -> condition.test(host.requireNode().obstacles()))
                .findFirst();
    }

    /// Refuses if other software, or another manager, is in charge of the members.
    Optional<Refuse> otherOwner() {
        if (!context.operation().intent().concernsHosts()) {
            return Optional.empty();
        }
        if (!context.spec().isStatefulSet()
                && view().members().stream()
                        .flatMap(seen -> seen.member().peerUrls().stream())
                        .anyMatch(POD_URL.asMatchPredicate())) {
            return refuse(
                    ErrorCode.NOT_APPLICABLE,
                    "the members are pods, whose operator or chart manages the membership",
                    command(Subcommand.DR_RUNBOOK));
        }
        return view().hosts().stream()
                .flatMap(host -> host.requireNode().obstacles().otherOwner().stream())
                .findFirst()
                .map(NodeChecks::refusal);
    }

    /// Waits while a script is running on any node, or a pod is stopping. The script of a killed
    /// command may be about to stop a member that still looks healthy.
    Optional<Decision> awaitScripts() {
        return anyNode(NodeView.Obstacles::changing)
                .map(host ->
                        context.waitOut(
                                "waiting for an earlier change on %s to end"
                                        .formatted(host.label()),
                                new Refuse(
                                        ErrorCode.BUSY,
                                        "an earlier change is still running on " + host.label(),
                                        Remedy.repeat())));
    }

    Optional<Refuse> noQuorum() {
        if (view().quorum().held()
                && view().membership().filter(Membership::confirmed).isPresent()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.QUORUM_UNCONFIRMED,
                "cannot change a member without quorum, and no member serves a linearizable read",
                command(Subcommand.CLUSTER_STATUS).comment("shows how to recover the quorum"));
    }

    /// Refuses if at least as many nodes are outside the responding cluster as it has voters. While
    /// the cluster has no quorum, an emptied node that serves alone passes for the cluster.
    Optional<Refuse> minority() {
        List<String> outside =
                view().hosts().stream()
                        .filter(host ->
                                context.memberAt(host).isEmpty() && !host.requireNode().blocked())
                        .filter(host -> !host.reachable() || host.data() != HostView.Data.NONE)
                        .map(HostView::name)
                        .toList();
        if (outside.size() < view().voters().size()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.SPLIT_BRAIN,
                "the cluster that responds has only %s, and these %ss may have the data of the real one: %s"
                        .formatted(
                                Text.count(view().voters().size(), "voter"),
                                kind(),
                                String.join(", ", outside)),
                command(
                                context.spec().isStatefulSet()
                                        ? Subcommand.DR_RECOVER_QUORUM
                                        : Subcommand.CLUSTER_STATUS)
                        .then(
                                command(Subcommand.MEMBER_STOP)
                                        .withAll(outside)
                                        .comment(
                                                "only if you have checked that their data is"
                                                        + " obsolete")));
    }

    /// Returns what forbids any step of a repair on this node.
    Optional<Refuse> beforeEachStep(HostView host) {
        return uninspected(host)
                .or(() -> mismatch(host))
                .or(this::kubeadmRuns)
                .or(() -> otherLearner(host))
                .or(() -> ahead(host))
                .or(() -> unattended(host));
    }

    /// Returns what would keep etcd from adding a member on this node, once the old one is removed.
    Optional<Refuse> beforeAdding(HostView host) {
        int voters = view().voters().size();
        Optional<MemberView> old = context.memberAt(host);
        if (old.isPresent() && voters < VOTERS_MIN) {
            return refuse(
                    ErrorCode.QUORUM_MARGIN,
                    "cannot replace a member of a cluster with %s: it has no quorum without that member"
                            .formatted(Text.count(voters, "voter")),
                    context.spec().isStatefulSet()
                            ? command(Subcommand.CLUSTER_STATUS)
                                    .comment(
                                            "shows any pod without a member; repair that one first")
                            : command(Subcommand.MEMBER_ADD)
                                    .with("HOST")
                                    .comment("first, until there are 3 voters"));
        }
        if (old.isEmpty() && voters >= VOTERS_MAX) {
            return refuse(
                    ErrorCode.TOO_MANY_VOTERS,
                    "cannot add a member: the cluster has %d voters, which is the maximum"
                            .formatted(voters),
                    command(Subcommand.MEMBER_LIST));
        }
        List<MemberView> others =
                view().voters().stream().filter(seen -> !old.equals(Optional.of(seen))).toList();
        return votersDown(others)
                .or(() -> host.requireNode().obstacles().join().map(NodeChecks::refusal));
    }

    private Optional<Refuse> votersDown(List<MemberView> others) {
        List<String> down =
                others.stream()
                        .filter(seen -> !seen.healthy())
                        .map(seen -> seen.member().label())
                        .toList();
        var remaining = new Quorum(others.size(), others.size() - down.size());
        if (down.isEmpty() || new MembershipPlanner(context).admitsAddition(remaining)) {
            return Optional.empty();
        }
        Remedy remedy = command(Subcommand.CLUSTER_STATUS);
        if (remaining.held()) {
            remedy =
                    remedy.then(
                            command(Subcommand.MEMBER_REMOVE)
                                    .with(down.getFirst())
                                    .comment("if it cannot recover; add it again afterward"));
        }
        return refuse(
                ErrorCode.VOTERS_DOWN,
                "a new member cannot join while other voters are not known to be healthy: "
                        + String.join(", ", down),
                remedy);
    }

    static Optional<Refuse> uninspected(HostView host) {
        NodeView node = host.requireNode();
        // An unread volume is no obstacle before the block, which may be what frees it.
        Optional<NodeView.NodeProblem> volume =
                node.blocked()
                        ? node.pod().flatMap(NodeView.PodView::volumeProblem)
                        : Optional.empty();
        return node.obstacles().inspection().or(() -> volume).map(NodeChecks::refusal);
    }

    /// Refuses to start a pod that Kubernetes already restarts in vain.
    Optional<Refuse> crashLoops(HostView host) {
        Optional<NodeView.PodView> pod =
                host.requireNode().pod().filter(at -> at.phase() == NodeView.PodView.Phase.FAILING);
        if (pod.isEmpty() || host.answered().isPresent()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.NOT_SERVING,
                "pod %s is not blocked, but etcd does not serve there (%s)"
                        .formatted(host.name(), pod.get().state()),
                command(Subcommand.CLUSTER_STATUS).comment("shows the cause"));
    }

    /// Refuses to stop a serving pod whose volume no Job can read, because Quorate could not start
    /// it again.
    static Optional<Refuse> unreadable(HostView host) {
        return host.requireNode()
                .pod()
                .filter(pod ->
                        host.answered().isPresent() && pod.volumeProblem().equals(pod.unfit()))
                .flatMap(NodeView.PodView::volumeProblem)
                .map(NodeChecks::refusal);
    }

    /// Refuses a node whose settings name one member, while it runs another one or none.
    Optional<Refuse> mismatch(HostView host) {
        NodeView node = host.requireNode();
        Remedy correct =
                command(Subcommand.MEMBER_LIST)
                        .then(
                                Remedy.check(
                                        context.spec().isStatefulSet()
                                                ? "correct etcd's settings in the StatefulSet"
                                                : "correct etcd's settings on the node, or `hosts`"
                                                        + " in the spec"));
        for (MemberView seen : view().members()) {
            Membership.Member member = seen.member();
            boolean related =
                    member.peerUrls().contains(node.peerUrl())
                            || host.hasLogOf(member.id())
                            || member.name().equals(node.member());
            if (related && !member.peerUrls().equals(List.of(node.peerUrl()))) {
                return refuse(
                        ErrorCode.RECORD_MISMATCH,
                        "%s has the peer URL %s, but member %s has %s"
                                .formatted(
                                        host.label(),
                                        node.peerUrl(),
                                        member.label(),
                                        String.join(",", member.peerUrls())),
                        correct);
            }
        }
        if (view().hosts().stream().filter(other -> other.peerUrl().equals(node.peerUrl())).count()
                > 1) {
            return refuse(
                    ErrorCode.RECORD_MISMATCH,
                    "several %ss have the peer URL %s".formatted(kind(), node.peerUrl()),
                    correct);
        }
        if (host.answered().isPresent() && !host.running()) {
            return refuse(
                    ErrorCode.RECORD_MISMATCH,
                    "%s responds, although etcd is stopped on %s"
                            .formatted(node.member(), host.label()),
                    correct);
        }
        return Optional.empty();
    }

    private Optional<Refuse> kubeadmRuns() {
        return anyNode(NodeView.Obstacles::runsKubeadm)
                .flatMap(host ->
                        refuse(
                                ErrorCode.BUSY,
                                "kubeadm is running on node %s, and may change the members"
                                        .formatted(host.name()),
                                Remedy.check("wait until kubeadm has finished")));
    }

    private Optional<Refuse> otherLearner(HostView host) {
        for (MemberView learner : view().learners()) {
            // Quorate's pod may have lost its journal. The operator has named this pod, and its
            // data is compared.
            if (context.spec().isStatefulSet()
                    && learner.member().peerUrls().contains(host.peerUrl())) {
                continue;
            }
            Optional<ClusterHistory.Join> join = context.history().joinOf(learner.member());
            if (join.isEmpty()) {
                return Optional.of(new LearnerPlanner(context).unexpected(learner));
            }
            if (!learner.member().peerUrls().contains(host.peerUrl())) {
                return refuse(
                        ErrorCode.UNFINISHED,
                        "the repair of %s %s has not finished".formatted(kind(), join.get().host()),
                        command(Subcommand.MEMBER_REPLACE)
                                .with(join.get().host())
                                .comment("finishes it")
                                .or(
                                        command(Subcommand.MEMBER_REMOVE)
                                                .with(learner.member().id())
                                                .comment("remove its learner")));
            }
        }
        return Optional.empty();
    }

    /// Refuses to discard data that may be newer than the cluster's.
    Optional<Refuse> ahead(HostView host) {
        NodeView node = host.requireNode();
        if (node.pod().isPresent()) {
            return podAhead(host);
        }

        Optional<NodeView.Separate> separate = node.contents().separate();
        if (separate.filter(own -> own.mayBeAheadOf(view())).isPresent()) {
            return refuse(
                    ErrorCode.SPLIT_BRAIN,
                    "node %s serves a separate cluster that has other members or is not behind, so it may have the writes to keep"
                            .formatted(host.name()),
                    Remedy.check(
                                    "compare the data of both clusters; to give up that of %s, run:"
                                            .formatted(host.name()))
                            .then(command(Subcommand.MEMBER_STOP).with(host.name()))
                            .then(command(Subcommand.MEMBER_REPLACE).with(host.name())));
        }
        boolean inRepair = context.history().remediation().rejoin().host().equals(host.name());
        if (separate.isEmpty()
                && host.running()
                && host.hasLogOf(MemberId.NONE)
                && context.memberAt(host).isEmpty()
                && !inRepair) {
            return refuse(
                    ErrorCode.HOST_OCCUPIED,
                    "node %s runs %s, which is another cluster"
                            .formatted(host.name(), host.dataOwner().orElseThrow().owner()),
                    command(Subcommand.MEMBER_STOP)
                            .with(host.name())
                            .comment("if nothing uses that etcd")
                            .then(Remedy.RETRY));
        }
        if (view().lacksWritesOf(host)) {
            String directory = node.setup().orElseThrow().dataDir();
            return refuse(
                    ErrorCode.MEMBER_AHEAD,
                    "node %s may have the only copy of acknowledged writes: its data has reached Raft index %d, and the cluster has not"
                            .formatted(host.name(), node.contents().reachedIndex()),
                    command(Subcommand.MEMBER_STOP)
                            .with(host.name())
                            .then(
                                    Remedy.check(
                                            "compare the node's data with the cluster; if it is"
                                                    + " obsolete, move `member` out of %s, and any separate log too"
                                                            .formatted(directory)))
                            .then(command(Subcommand.MEMBER_REPLACE).with(host.name())));
        }
        return Optional.empty();
    }

    /// Like [#ahead]. The operator cannot move files on the volume of a blocked pod, so this has an
    /// override.
    private Optional<Refuse> podAhead(HostView host) {
        if (context.operation().intent().waives(SafetyCheck.DIFFERENT_DATA)) {
            return Optional.empty();
        }
        Remedy discard =
                command(Subcommand.MEMBER_REPLACE)
                        .with(host.name())
                        .overriding(SafetyCheck.DIFFERENT_DATA)
                        .comment("only if the other pods have the data to keep");
        if (host.requireNode()
                .contents()
                .separate()
                .filter(own -> own.mayBeAheadOf(view()))
                .isPresent()) {
            return refuse(
                    ErrorCode.SPLIT_BRAIN,
                    "pod %s serves a separate cluster that has other members or is not behind, so it may have the writes to keep"
                            .formatted(host.name()),
                    Remedy.check("compare the data of both clusters").then(discard));
        }
        if (view().lacksWritesOf(host)) {
            return refuse(
                    ErrorCode.MEMBER_AHEAD,
                    "pod %s may have the only copy of acknowledged writes: its data has reached Raft index %d, and the other pods may have started empty"
                            .formatted(host.name(), host.requireNode().contents().reachedIndex()),
                    OutageAdvice.recoverPods(context.spec().name()).or(discard));
        }
        return Optional.empty();
    }

    /// Refuses to release a pod that a quorum recovery has blocked, while no cluster shows which
    /// data counts. The log of a pod that has bootstrapped again has the same IDs as a survivor's,
    /// and only a recovery compares their entries.
    Optional<Refuse> survivorWithoutQuorum(HostView host) {
        Optional<NodeView.PodView> pod =
                host.requireNode().pod().filter(NodeView.PodView::survivor);
        if (pod.isEmpty() || !host.requireNode().blocked() || view().hosts().size() == 1) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.UNSAFE,
                "cannot start pod %s without quorum: a quorum recovery has blocked it, because pods that have started empty can destroy its data"
                        .formatted(host.name()),
                OutageAdvice.recoverPods(context.spec().name())
                        .or(pod.get().release().comment("only if no pod has lost its volume")));
    }

    /// Refuses to stop a pod that is meant to start again with its data, if that may remove its
    /// member.
    Optional<Refuse> stopHook(HostView host) {
        if (host.requireNode().hasBlock()
                || host.requireNode().pod().filter(NodeView.PodView::stopHook).isEmpty()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.UNSAFE,
                "cannot stop pod %s: it has a stop hook, which may remove its member from the cluster"
                        .formatted(host.name()),
                command(Subcommand.MEMBER_REPLACE)
                        .with(host.name())
                        .comment("gives the pod a new member"));
    }

    /// Returns the further obstacles for the daemon, which acts only on certain evidence and never
    /// against the owner.
    private Optional<Refuse> unattended(HostView host) {
        if (!context.operation().unattended()) {
            return Optional.empty();
        }
        if (host.requireNode().activity() == Activity.STOPPED) {
            return Optional.of(stopped(host));
        }
        return missingMount(host).or(this::incompleteAccess).or(this::versionsDiffer);
    }

    Refuse stopped(HostView host) {
        boolean lost =
                context.memberAt(host)
                        .filter(seen -> seen.canRecover() && !seen.member().learner())
                        .isEmpty();
        return new Refuse(
                ErrorCode.STOPPED,
                "etcd was stopped on node %s, and the daemon does not start it"
                        .formatted(host.name()),
                command(lost ? Subcommand.MEMBER_REPLACE : Subcommand.MEMBER_START)
                        .with(host.name()));
    }

    Optional<Refuse> missingMount(HostView host) {
        String change = host.diagnostics().otherVolume();
        if (change.isEmpty()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.VOLUME_MISSING,
                "a volume of node %s may not be mounted: %s".formatted(host.name(), change),
                Remedy.check("mount the volume, and restart etcd")
                        .or(
                                command(Subcommand.MEMBER_REPLACE)
                                        .with(host.name())
                                        .comment("if the volume is lost")));
    }

    /// Refuses unless every voter's node can be inspected, and a majority is claimed. Any node may
    /// be running kubeadm, or belong to another manager. A reinstalled node has lost its claim, so
    /// a majority suffices for that.
    Optional<Refuse> incompleteAccess() {
        for (MemberView voter : view().voters()) {
            if (voter.host().isEmpty()) {
                return Optional.of(notInSpec(voter.member().label()));
            }
            if (!voter.host().get().reachable()) {
                return uninspected(voter.host().get());
            }
        }
        long claimed =
                view().voters().stream()
                        .filter(voter ->
                                voter.host().orElseThrow().requireNode().obstacles().claimed())
                        .count();
        if (2 * claimed > view().voters().size()) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.CLAIM_UNCONFIRMED,
                "automatic repair is not active, because this manager has not claimed the nodes",
                command(Subcommand.CLUSTER_ADOPT).with("--repair"));
    }

    Refuse notInSpec(String member) {
        AdoptedAccess access =
                switch (context.spec()) {
                    case AdoptedSpec adopted -> adopted.access();
                    case ManagedSpec _ ->
                            throw new IllegalStateException("a managed cluster has no nodes");
                };
        return refusal(
                NodeView.NodeProblem.of(
                        new AdoptedRefusals(context.spec().name(), access).noHostFor(member)));
    }

    /// Refuses if the nodes have different etcd versions. An image's tag need not be the exact
    /// version of its binary, so the two are compared separately.
    private Optional<Refuse> versionsDiffer() {
        List<HostView> hosts =
                view().members().stream().flatMap(seen -> seen.host().stream()).toList();
        long installed =
                hosts.stream()
                        .flatMap(host -> host.requireNode().setup().stream())
                        .map(NodeView.Setup::version)
                        .distinct()
                        .count();
        long running = hosts.stream().flatMap(host -> host.version().stream()).distinct().count();
        if (installed <= 1 && running <= 1) {
            return Optional.empty();
        }
        return refuse(
                ErrorCode.DRIFT,
                "automatic repair waits while the nodes have different etcd versions, because an"
                        + " upgrade may be in progress",
                command(Subcommand.CLUSTER_STATUS));
    }
}
