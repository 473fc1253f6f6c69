package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.MemberVersions;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.OperationReport;
import dev.quorate.manager.host.ssh.ChangedHostKeys;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Plans and applies journaled changes to a cluster, and moves the cluster between its lifecycle
/// states. The other services translate requests into an [Intent] and a spec for this one.
public final class ChangeService {
    private final Clusters clusters;
    private final EtcdInstaller installer;
    private final ClaimCheck claims;
    private final ClusterStores stores;
    private final ClusterBackups backups;
    private final RestoreCleanup restores;

    public ChangeService(
            Clusters clusters,
            EtcdInstaller installer,
            ClaimCheck claims,
            ClusterStores stores,
            ClusterBackups backups,
            RestoreCleanup restores) {
        this.clusters = clusters;
        this.installer = installer;
        this.claims = claims;
        this.stores = stores;
        this.backups = backups;
        this.restores = restores;
    }

    /// Waits until the cluster can be changed. Call this before planning, because another user's
    /// operation may change the spec and the members.
    ///
    /// @throws OperatorException [Failure#NOT_FOUND] if the cluster was destroyed, [Failure#BUSY]
    ///   if it is still locked after `lockTimeout`
    public void awaitReady(Cluster cluster, Duration lockTimeout, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        OperationWait.awaitFree(cluster, lockTimeout, progress);
        claims.requireCurrent(cluster, progress);
        if (cluster.record().state() == State.RESTORING) {
            // This recognizes a restore that has finished.
            var _ = cluster.observe(Cluster.PROBE_TIMEOUT);
        }
    }

    /// Plans a change that keeps the stored spec.
    public ChangePlan plan(Cluster cluster, Intent intent, String command)
            throws IOException, InterruptedException {
        return switch (cluster) {
            case ManagedCluster managed -> plan(managed, intent, managed.spec(), command);
            case AdoptedCluster adopted ->
                    plan(new ChangePlan.Adopted(adopted, adopted.spec()), intent, command);
        };
    }

    ChangePlan plan(ManagedCluster cluster, Intent intent, ManagedSpec desired, String command)
            throws IOException, InterruptedException {
        return plan(new ChangePlan.Managed(cluster, cluster.spec(), desired), intent, command);
    }

    ChangePlan plan(ChangePlan.Target target, Intent intent, String command)
            throws IOException, InterruptedException {
        Cluster cluster = target.cluster();
        if (target instanceof ChangePlan.Managed managed) {
            requirePermittedNames(managed, intent);
            stores.requireEncryptionChoice(managed.current(), managed.desired());
        }
        var preview = preview(target, intent);
        if (preview.end() instanceof Refuse refuse
                && refuse.code() == ErrorCode.HOST_UNREACHABLE
                && cluster instanceof ManagedCluster managed) {
            requireKnownHostKeys(managed);
        }
        // Reconciling and starting members take every step that they can. Any other change is
        // either done completely or not started.
        if (preview.end() instanceof Refuse
                && !(intent instanceof Intent.Reconcile || intent instanceof Intent.Start)) {
            preview = new PlanPreview(List.of(), preview.end());
        }
        var unfinishedDestroy =
                intent instanceof Intent.Destroy
                        ? Optional.<Refuse>empty()
                        : IncompleteLifecycle.unfinishedDestroy(cluster);
        return new ChangePlan(target, intent, command, preview, unfinishedDestroy);
    }

    /// Fails if a CA that is or will be in use does not permit an address or a name that the change
    /// adds. Reconciling checks all of them, because the stored spec may have been edited.
    private static void requirePermittedNames(ChangePlan.Managed target, Intent intent)
            throws IOException {
        var hosts = new ArrayList<>(target.desired().hosts());
        var extraNames = new ArrayList<>(target.desired().extraNames());
        hosts.removeIf(HostSpec::draining);
        if (!(intent instanceof Intent.Reconcile)) {
            hosts.removeAll(target.current().hosts());
            extraNames.removeAll(target.current().extraNames());
        }
        if (hosts.isEmpty() && extraNames.isEmpty()) {
            return;
        }
        MemberCertificates.requirePermitted(target.cluster().pki(), hosts, extraNames);
    }

    /// Fails if the SSH key of a host is unknown or has changed. A new or changed host key is not
    /// an outage, so it must not be reported with the remedies for one.
    public static void requireKnownHostKeys(ManagedCluster cluster)
            throws IOException, InterruptedException {
        var changed = new ArrayList<OperatorException>();
        for (var host : cluster.spec().hosts()) {
            try {
                var _ = cluster.hosts().inspect(host, Cluster.PROBE_TIMEOUT);
            } catch (SshException failed) {
                if (failed.error().code() == ErrorCode.SSH_HOST_KEY_UNKNOWN) {
                    throw failed.error().withUnchanged("Nothing was changed.");
                }
                if (failed.error().code() == ErrorCode.SSH_HOST_KEY_CHANGED) {
                    changed.add(failed.error());
                }
            } catch (IOException _) {
                // The caller reports a host that is down.
            }
        }
        if (!changed.isEmpty()) {
            throw ErrorCode.SSH_HOST_KEY_CHANGED.error(
                    String.join("\n", changed.stream().map(OperatorException::problem).toList()),
                    ChangedHostKeys.joined(
                            changed.stream().map(OperatorException::remedy).toList()));
        }
    }

    private PlanPreview preview(ChangePlan.Target target, Intent intent)
            throws IOException, InterruptedException {
        Cluster cluster = target.cluster();
        var notBootstrapped = IncompleteLifecycle.unfinishedBootstrap(cluster);
        if (notBootstrapped.isPresent()
                && (cluster.record().state() == State.RESTORING
                        ? !(intent instanceof Intent.Destroy)
                        : intent instanceof Intent.Reconcile)) {
            return new PlanPreview(List.of(), notBootstrapped.get());
        }
        PlanPreview preview =
                switch (target) {
                    case ChangePlan.Managed managed ->
                            previewManaged(managed.cluster(), intent, managed.desired());
                    case ChangePlan.Adopted adopted -> adopted.cluster().preview(intent);
                };
        // A member with intact data may be started in any lifecycle state.
        if (notBootstrapped.isPresent()
                && intent instanceof Intent.Start
                && preview.steps().isEmpty()
                && preview.end() instanceof Refuse) {
            return new PlanPreview(List.of(), notBootstrapped.get());
        }
        // A restore may be the only way out, so say what it would recover.
        if (preview.end() instanceof Refuse(var code, var hazard, var remedy, var waited)
                && code == ErrorCode.QUORUM_LOST) {
            String restorable = backups.restorable(cluster);
            return new PlanPreview(
                    preview.steps(), new Refuse(code, hazard + "; " + restorable, remedy, waited));
        }
        return preview;
    }

    /// Previews the steps, but refuses to reconcile with a version that was edited in the stored
    /// spec.
    private static PlanPreview previewManaged(
            ManagedCluster cluster, Intent intent, ManagedSpec desired)
            throws IOException, InterruptedException {
        MemberVersions versions = cluster.memberVersions();
        if (intent instanceof Intent.Reconcile && versions.lacks(desired.version())) {
            String file = "$QUORATE_HOME/clusters/%s/cluster.yaml".formatted(cluster.name());
            return new PlanPreview(
                    List.of(), UpgradePath.notByApplying(desired, versions.highest(desired), file));
        }
        return cluster.preview(intent, desired);
    }

    /// Refuses a plan whose spec names a new store that cannot be used.
    public void tryNewStores(ChangePlan plan, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException {
        stores.requireAdded(plan.current(), plan.desired(), dryRun, progress);
    }

    /// Carries out a change. The previewed steps are not replayed: the planner decides each step
    /// again from what it observes.
    public ChangeResult apply(
            ChangePlan plan, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        plan.requireAllowed();
        tryNewStores(plan, /* dryRun= */ false, progress);
        if (plan.intent() instanceof Intent.Rollout rollout
                && plan.target() instanceof ChangePlan.Managed target) {
            return new RolloutRun(installer, this, backups)
                    .apply(plan, target, rollout, timeouts, caller, progress);
        }
        Cluster.Request request = plan.request(caller, timeouts);
        return run(plan.target(), request, caller.confirmation(), timeouts.lock(), progress);
    }

    /// Runs an operation under the cluster's lock.
    ChangeResult run(
            ChangePlan.Target target,
            Cluster.Request request,
            SettingsConfirmation confirmation,
            Duration lockTimeout,
            ProgressListener progress)
            throws IOException, InterruptedException {
        Cluster cluster = target.cluster();
        Intent intent = request.intent();
        OperationReport report;
        try (var lock =
                        cluster.lock(
                                Role.OPERATION, request.command(), request.user(), lockTimeout);
                var _ = progress.resumable()) {
            requireSpecUnchanged(cluster, target.current());
            if (intent instanceof Intent.Defragment) {
                return ChangeResult.of(
                        cluster.defragment(request, lock, lockTimeout, progress.steps()));
            }
            report =
                    switch (target) {
                        case ChangePlan.Managed managed ->
                                runManaged(managed, request, lock, confirmation, progress);
                        case ChangePlan.Adopted(var adopted, var _) -> {
                            adopted.context().requireNoBlockingOperation(intent);
                            yield adopted.context().run(request, lock, progress.steps());
                        }
                    };
        }
        recordEnd(cluster, intent);
        return ChangeResult.of(report);
    }

    /// Stores the desired spec, and runs the operation that converges on it.
    private OperationReport runManaged(
            ChangePlan.Managed target,
            Cluster.Request request,
            HeldLock lock,
            SettingsConfirmation confirmation,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ManagedCluster cluster = target.cluster();
        ManagedSpec current = target.current();
        ManagedSpec desired = target.desired();
        Intent intent = request.intent();
        if (intent instanceof Intent.Remove(var member, var _) && !desired.equals(current)) {
            requireNotReplaced(cluster, member, desired);
        }
        cluster.context().requireNoBlockingOperation(intent);
        var binaries = installer.binaries(cluster.memberVersions().highest(desired), progress);
        if (!cluster.spec().equals(desired) || !confirmation.isEmpty()) {
            clusters.registry().change(cluster, desired, confirmation);
        }
        recordStart(cluster, intent, binaries);
        OperationReport report;
        try {
            report =
                    cluster.context()
                            .run(
                                    request,
                                    lock,
                                    version -> installer.binaries(version, progress),
                                    Optional.empty(),
                                    progress.steps());
        } catch (OperatorException failure) {
            if (intent instanceof Intent.Rollout rollout) {
                throw RolloutRun.failed(cluster, rollout, current, failure);
            }
            throw desired.equals(current) ? failure : withSpecUpdated(failure, cluster, intent);
        }
        if (intent instanceof Intent.Rollout rollout) {
            cluster.write(rollout.to().applyTo(cluster.spec()));
        }
        if (intent instanceof Intent.Reconcile) {
            dropDrainedHosts(cluster, progress);
        }
        return report;
    }

    /// Removes the hosts whose members have moved from the stored spec.
    private void dropDrainedHosts(ManagedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        if (cluster.spec().hosts().stream().noneMatch(HostSpec::draining)) {
            return;
        }
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        Set<String> unexamined = backups.hostsAwaitingExamination(cluster, view);
        var hosts = new ArrayList<HostSpec>();
        for (var at : view.hosts()) {
            if (!at.spec().draining()
                    || unexamined.contains(at.name())
                    || MemberHosts.mayHaveMember(view, at)) {
                hosts.add(at.spec());
            } else {
                progress.remark(
                        "host %s is no longer managed; %s"
                                .formatted(
                                        at.name(),
                                        at.reachable()
                                                ? "its quarantined data remains in "
                                                        + at.spec().dataDir()
                                                : "it is unreachable, so the removed member's data"
                                                        + " and keys remain there"));
            }
        }
        cluster.write(cluster.spec().withHosts(hosts));
    }

    /// Marks a cluster as being destroyed, so that the daemon no longer repairs it even if this
    /// command is interrupted. Any other change cancels an unfinished destroy.
    private void recordStart(ManagedCluster cluster, Intent intent, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        var destroying = intent instanceof Intent.Destroy;
        if (cluster.record().state() == (destroying ? State.ACTIVE : State.DESTROYING)) {
            cluster.state()
                    .write(cluster.record().in(destroying ? State.DESTROYING : State.ACTIVE));
        }
        if (destroying) {
            restores.removeFiles(cluster, binaries);
        }
    }

    private static void recordEnd(Cluster cluster, Intent intent) throws IOException {
        if (intent instanceof Intent.Create) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
        } else if (intent instanceof Intent.Destroy) {
            var record = cluster.record();
            cluster.state().write(record.in(State.DESTROYED));
            if (record.state() == State.BOOTSTRAPPING) {
                cluster.state().markRestoreAbandoned();
            }
        }
    }

    /// Adds to a failure that the spec was already stored, because the daemon will act on it.
    private static OperatorException withSpecUpdated(
            OperatorException failure, Cluster cluster, Intent intent) {
        var before = failure.changedNothing() ? "No member was changed." : failure.unchanged();
        var remaining =
                intent instanceof Intent.Reconcile
                        ? " To see the remaining steps: quorate cluster apply --dry-run -c "
                                + cluster.name()
                        : "";
        return failure.withUnchanged(before + " The spec was already updated." + remaining);
    }

    /// Fails if the daemon replaced the member during the confirmation prompt. The smaller spec
    /// would then remove a member that the user did not name.
    private static void requireNotReplaced(Cluster cluster, MemberId member, ManagedSpec desired)
            throws IOException, InterruptedException {
        var others =
                cluster.observe(Cluster.PROBE_TIMEOUT).voters().stream()
                        .filter(voter -> !voter.member().id().equals(member))
                        .count();
        if (others > desired.members()) {
            throw ErrorCode.CONFLICT.error(
                    "member %s of cluster \"%s\" was replaced after this plan was made"
                            .formatted(member, cluster.name()),
                    "Nothing was changed by this command.",
                    Subcommand.MEMBER_LIST.on(cluster.name()));
        }
    }

    /// Fails if the spec changed during the confirmation prompt, so that the other change is not
    /// overwritten.
    private static void requireSpecUnchanged(Cluster cluster, ClusterSpec expected)
            throws IOException {
        if (!cluster.spec().equals(expected)) {
            throw ErrorCode.CONFLICT.error(
                    "the spec of cluster \"%s\" changed after this plan was made"
                            .formatted(cluster.name()),
                    "Nothing was changed by this command.",
                    Remedy.check("run the same command again to get a new plan"));
        }
    }
}
