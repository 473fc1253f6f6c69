package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Blocks the pods of a StatefulSet before a [QuorumRecovery] reads them. Two empty pods can form a
/// cluster with the same ID. That cluster overwrites a survivor's log, and Bitnami's start script
/// deletes the data of a survivor that is not in its member list.
///
/// Without quorum, all pods are blocked. Only a Job could tell which of them have data, and the
/// empty ones would start serving as soon as no survivor answers them.
record SurvivorBlocker(InPlaceObserver observer, MemberBlocks pods, Wanted from) {
    /// A prompt that took longer may have outlasted an election.
    private static final Duration OBSERVATION_AGE_MAX = Duration.ofSeconds(1);

    /// Says what [#block] would do.
    void announce() throws IOException, InterruptedException {
        List<String> running = pods.unblocked(select(observer.view()));
        if (!running.isEmpty()) {
            observer.cluster()
                    .progress()
                    .note(
                            "Would first block %s. A dry run blocks nothing, so the data of running pods can still change."
                                    .formatted(describe(running)));
        }
    }

    /// Blocks the pods outside a real quorum, unless they are blocked already.
    ///
    /// @throws OperatorException if the cluster has quorum, a right is missing, the operator
    ///   declines, or a node does not confirm a stop
    void block(QuorumRecovery.Consent consent) throws IOException, InterruptedException {
        InPlaceCluster cluster = observer.cluster();
        List<String> selected = select(observer.view());
        pods.requireRights(selected);
        List<String> running = pods.unblocked(selected);
        if (!running.isEmpty()) {
            Stopwatch asking = Stopwatch.start(cluster.handle().clock());
            consent.ask(
                    "This blocks %s: etcd stops there, so that pods that have started empty cannot destroy the surviving data. The plan follows, and needs another confirmation. The pods stay blocked if you decline it."
                            .formatted(describe(running)));
            if (asking.elapsed().compareTo(OBSERVATION_AGE_MAX) > 0) {
                selected = selectAgain(selected);
            }
        }
        ReplacementOptions options = cluster.options();
        try (var _ =
                        cluster.handle()
                                .lock(
                                        Role.OPERATION,
                                        options.command(),
                                        options.caller().user(),
                                        options.timeouts().lock());
                var _ = cluster.progress().task("Blocking " + describe(selected))) {
            if (!cluster.handle().record().equals(cluster.record())) {
                throw DataReplacement.changed(cluster.handle().name());
            }
            pods.blockSurvivors(selected, observer.view(), cluster.version());
        }
        if (!running.isEmpty()) {
            cluster.progress().done("Blocked " + describe(selected));
            var _ = observer.observeAgain();
        }
    }

    private List<String> selectAgain(List<String> confirmed)
            throws IOException, InterruptedException {
        List<String> now = select(observer.observeAgain());
        if (!confirmed.containsAll(now)) {
            throw DataReplacement.changed(observer.cluster().handle().name());
        }
        return now;
    }

    /// Returns the pods to block. The volumes decide whether a quorum counts, but a survivor cannot
    /// wait for a Job if the member list already suggests that it does not.
    private List<String> select(ClusterView view) throws IOException, InterruptedException {
        observer.cluster().requireAccepted(view);
        if (!pods.mayHaveStartedEmpty(view) || !QuorumStarter.hasQuorum(view)) {
            observer.cluster().requireNoQuorum(view, from);
        }
        return QuorumStarter.hasQuorum(view)
                ? observer.cluster().driver().outsideQuorum(view)
                : pods.names();
    }

    /// See [QuorumRecovery#explain].
    static OperatorException explain(OperatorException failed, MemberBlocks pods, String cluster)
            throws InterruptedException {
        List<String> blocked;
        try {
            blocked = pods.survivors();
        } catch (OperatorException _) {
            // The first error has the cause, and status shows the blocks.
            return failed;
        }
        if (blocked.isEmpty()) {
            return failed;
        }
        String stay =
                "Quorate keeps %s blocked until a recovery or a restore replaces the data. Releasing a pod earlier can destroy its data."
                        .formatted(describe(blocked));
        String before = failed.changedNothing() ? "No data was changed." : failed.unchanged();
        Remedy remedy = failed.remedy();
        if (remedy.steps().stream().noneMatch(step -> step.runs(Subcommand.CLUSTER_STATUS))) {
            remedy =
                    remedy.then(
                            Subcommand.CLUSTER_STATUS
                                    .on(cluster)
                                    .comment("shows the blocked pods, and how to release them"));
        }
        return failed.withUnchanged(before + " " + stay).withRemedy(remedy);
    }

    private static String describe(List<String> names) {
        return (names.size() == 1 ? "pod " : "pods ") + String.join(", ", names);
    }
}
