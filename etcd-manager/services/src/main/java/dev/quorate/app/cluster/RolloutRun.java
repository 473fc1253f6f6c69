package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Errors;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Rollout;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;

/// Carries out a rollout. Before an upgrade, it installs the binaries and takes a backup.
record RolloutRun(EtcdInstaller installer, ChangeService changes, ClusterBackups backups) {
    /// Carries out a plan whose intent is a rollout.
    ChangeResult apply(
            ChangePlan plan,
            ChangePlan.Managed target,
            Rollout rollout,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ManagedCluster cluster = target.cluster();
        var steps = plan.preview().steps().stream().map(Proceed::step).toList();
        // Nothing may delay the start of a member whose turn was interrupted.
        if (rollout.upgrade()
                && !steps.isEmpty()
                && !(steps.getFirst() instanceof PlanStep.StartMember)) {
            prepare(cluster, rollout, progress);
            var backup = backups.backUp(cluster, timeouts.operation(), caller, progress);
            EtcdVersion from = rollout.from().version();
            EtcdVersion to = rollout.to().version();
            if (backup.authEnabled() && from.needsAuthDisabledToReach(to)) {
                throw ErrorCode.UPGRADE_UNSUPPORTED.error(
                        "etcd does not support an upgrade from %s to %s while authentication is enabled"
                                .formatted(from.line(), to.line()),
                        "No member was changed.",
                        Subcommand.ETCDCTL
                                .on(cluster.name())
                                .with("--", "auth", "disable")
                                .then(Remedy.rerun(plan.command()))
                                .then(
                                        Subcommand.ETCDCTL
                                                .on(cluster.name())
                                                .with("--", "auth", "enable")));
            }
        }
        Cluster.Request request = plan.request(caller, timeouts);
        var result =
                changes.run(
                        new ChangePlan.Managed(
                                cluster,
                                target.current(),
                                target.desired().withEtcd(target.current().etcd())),
                        request,
                        caller.confirmation(),
                        timeouts.lock(),
                        progress);
        if (!rollout.upgrade()) {
            var reconcile =
                    new Cluster.Request(
                            new Intent.Reconcile(),
                            "cluster apply -c " + cluster.name(),
                            caller.user(),
                            timeouts.operation());
            try {
                return result.followedBy(
                        changes.run(
                                new ChangePlan.Managed(cluster, cluster.spec(), cluster.spec()),
                                reconcile,
                                SettingsConfirmation.NONE,
                                timeouts.lock(),
                                progress));
            } catch (OperatorException failed) {
                throw failed.after("All members run with the new flags.");
            }
        }
        if (!rollout.from().equals(rollout.to())) {
            try {
                // A restore uses the etcd version of its snapshot.
                backups.backUp(cluster, timeouts.operation(), caller, progress);
            } catch (OperatorException | IOException failed) {
                progress.warning(
                        "there is no backup with the new version yet: "
                                + Errors.toOperatorException(failed).problem());
                progress.next(Subcommand.BACKUP_NOW.on(cluster.name()));
            }
        }
        return result;
    }

    /// Installs both versions on every member's host, so that neither a turn nor a rollback depends
    /// on a transfer.
    private void prepare(ManagedCluster cluster, Rollout rollout, ProgressListener progress)
            throws IOException, InterruptedException {
        var from = installer.binaries(rollout.from().version(), progress);
        var to = installer.binaries(rollout.to().version(), progress);
        installer.verify(from);
        installer.verify(to);
        var hosts = RolloutService.memberHosts(cluster.observe(Cluster.PROBE_TIMEOUT));
        for (var host : hosts) {
            try (var _ = progress.task("Preparing host " + host.name())) {
                if (from.version().needsV2CheckToReach(to.version(), rollout.to().etcd().flags())) {
                    var problem = cluster.hosts().checkV2Store(host.spec(), from);
                    if (problem.isPresent()) {
                        throw ErrorCode.UPGRADE_UNSUPPORTED.error(
                                "etcd %s cannot start with v2 data, and `etcdutl check v2store` failed on host %s: %s"
                                        .formatted(
                                                to.version().line(),
                                                host.name(),
                                                Text.printable(problem.get().text())),
                                "No member was changed.",
                                RestoreSuggestion.latest(cluster.spec())
                                        .comment("a restore keeps only v3 data"));
                    }
                }
                cluster.hosts().install(host.spec(), from);
                cluster.hosts().install(host.spec(), to);
            }
        }
        progress.done(
                "Installed etcd %s on %s"
                        .formatted(to.version(), Text.count(hosts.size(), "host")));
    }

    /// Puts the stored spec back if the rollout was rolled back or never began. The caller holds
    /// the lock.
    ///
    /// @param before the spec that was stored before the command
    /// @return the error to report
    static OperatorException failed(
            ManagedCluster cluster, Rollout rollout, ManagedSpec before, OperatorException failure)
            throws IOException {
        SettingsGate gate = new SettingsGate(cluster.state());
        String kept =
                before.policies().equals(cluster.spec().policies())
                        ? ""
                        : " The new backup settings, objectives and schedules remain in force.";
        if (failure.code() == ErrorCode.ROLLOUT_REVERTED) {
            gate.revert(rollout.from().applyTo(before));
            var undo =
                    rollout.upgrade()
                            ? UpgradePath.command(cluster.name(), rollout.from().version())
                            : Subcommand.CLUSTER_APPLY.on(cluster.name());
            return failure.code()
                    .error(
                            failure.problem(),
                            "The previous spec is stored again. No further member was restarted."
                                    + kept,
                            failure.remedy()
                                    .then(
                                            undo.comment(
                                                    "also rolls back members that were restarted"
                                                            + " earlier")))
                    .as(Failure.FAILED);
        }
        if (failure.changedNothing() && failure.code() != ErrorCode.LOCK_LOST) {
            gate.revert(before);
            if (!kept.isEmpty()) {
                return failure.withUnchanged("No member was changed." + kept);
            }
        }
        return failure;
    }
}
