package dev.quorate.app.status;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.cluster.OutdatedSpec;
import dev.quorate.app.status.model.ClusterFacts.Diagnosis;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Reads the journal, and asks the planner whether it would repair the cluster.
record Diagnoser(Cluster cluster, ClusterView view) {
    /// @param indexes the highest applied index of each member, read before the observation
    Diagnosis diagnose(Map<MemberId, Long> indexes) throws IOException {
        Set<String> stopped = Set.of();
        Optional<Remedy> remedy = Optional.empty();
        Optional<Long> clusterId = Optional.empty();
        switch (cluster) {
            case ManagedCluster managed -> {
                if (needsRepair()) {
                    ClusterHistory history = cluster.history(new Intent.Repair(), indexes);
                    stopped = history.remediation().stopped();
                    remedy = insteadOfRepair(managed, history);
                    clusterId = managed.context().recordedClusterId();
                }
            }
            case AdoptedCluster adopted -> {
                // A pod shows its own block, and the journal may have been lost with Quorate's pod.
                if (adopted.can(Capability.CHANGE_MEMBERS)
                        && !adopted.spec().isStatefulSet()
                        && lacksHealthyVoter()) {
                    RemediationState journal =
                            cluster.history(new Intent.Repair(), indexes).remediation();
                    stopped = journal.stopped();
                    remedy =
                            view.quorum().held()
                                    ? resumeOnNode(journal.rejoin())
                                    : startBlocked(journal);
                }
            }
        }
        Optional<Refuse> incomplete = IncompleteLifecycle.of(cluster);
        if (incomplete.isPresent()) {
            // The holder of the lock may be finishing the creation or destruction right now.
            boolean running = cluster.state().locks().holder(Role.OPERATION).isPresent();
            remedy = running ? Optional.empty() : incomplete.map(Refuse::remedy);
        }
        return new Diagnosis(
                stopped,
                remedy,
                clusterId,
                FactReader.rolloutOpen(cluster.state(), cluster.spec(), view));
    }

    /// Returns whether a member is unhealthy, an alarm is raised, or the number of voters is wrong.
    /// A diagnosis reads the whole journal, so it is skipped while all members are healthy.
    private boolean needsRepair() throws IOException {
        return view.voters().size() != cluster.spec().desiredMembers().orElse(1)
                || !view.alarms().isEmpty()
                || view.members().stream()
                        .anyMatch(member -> member.state() != MemberView.State.HEALTHY);
    }

    private Optional<Remedy> insteadOfRepair(ManagedCluster managed, ClusterHistory history)
            throws IOException {
        var preview = PlanPreview.of(cluster.spec(), view, history, view.at());
        if (preview.end() instanceof Refuse refuse && refuse.code() == ErrorCode.STRAY_LEARNER) {
            // A repair has no use for the learner of an interrupted replacement.
            var open =
                    cluster.state()
                            .journal()
                            .open()
                            .filter(each -> each.intent() instanceof Intent.Replace);
            if (open.isPresent()) {
                return Optional.of(Subcommand.OPS_RESUME.with(open.get().id()));
            }
        }
        Optional<Refuse> outdated = OutdatedSpec.of(managed, view);
        if (outdated.isPresent()) {
            return outdated.map(Refuse::remedy);
        }
        // While the planner waits for quorum, the preview assumes a cluster of only the running
        // members.
        if (!view.quorum().held()
                && new Planner().decide(cluster.spec(), view, history, view.at()) instanceof Wait) {
            return Optional.empty();
        }
        // Recording a member ID is bookkeeping, not a repair, and a comparison changes nothing.
        boolean repairsNothing =
                preview.steps().stream()
                        .allMatch(next ->
                                next.step() instanceof RecordMemberId
                                        || next.step().comparesLeader());
        // Neither a pause, a full database nor a member with other settings keeps a command from
        // repairing.
        if (repairsNothing
                && preview.end() instanceof Refuse refuse
                && refuse.code() != ErrorCode.PAUSED
                && refuse.code() != ErrorCode.NOSPACE
                && refuse.code() != ErrorCode.DRIFT) {
            return Optional.of(refuse.remedy());
        }
        return Optional.empty();
    }

    private boolean lacksHealthyVoter() throws IOException {
        return view.provenQuorum().healthy()
                < Math.max(view.members().size(), cluster.spec().accessibleHosts().size());
    }

    /// Returns the command that finishes an interrupted change to a member of an adopted cluster.
    private Optional<Remedy> resumeOnNode(RejoinProgress progress) throws IOException {
        Optional<Journal.Operation> open = cluster.state().journal().open();
        if (open.isPresent()
                && (open.get().intent().setsVoterCount()
                        || open.get().intent() instanceof Intent.Restart)) {
            return Optional.of(Subcommand.OPS_RESUME.with(open.get().id()));
        }
        boolean hasLearner = !view.learners().isEmpty();
        if (!progress.host().isEmpty()
                && progress.stage() == RejoinProgress.Stage.JOINING
                && hasLearner) {
            return Optional.of(
                    Subcommand.MEMBER_REPLACE
                            .on(cluster.name())
                            .with(progress.host())
                            .comment("finishes the interrupted repair"));
        }
        return Optional.empty();
    }

    /// Returns the command that starts the members that Quorate has blocked, if any. The owner
    /// cannot start a member that Quorate has blocked, although it may restore the quorum.
    private Optional<Remedy> startBlocked(RemediationState journal) throws IOException {
        var blocked = new TreeSet<>(journal.stopped());
        if (!journal.rejoin().host().isEmpty()
                && journal.rejoin().stage() == RejoinProgress.Stage.STOPPED) {
            blocked.add(journal.rejoin().host());
        }
        if (cluster.state().journal().open().map(Journal.Operation::intent).orElse(null)
                instanceof Intent.Restart restart) {
            blocked.addAll(restart.hosts());
        }
        if (blocked.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Subcommand.MEMBER_START
                        .on(cluster.name())
                        .withAll(List.copyOf(blocked))
                        .comment("first, because Quorate has stopped etcd there"));
    }
}
