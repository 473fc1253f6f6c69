package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.recovery.InPlacePlanner.Work;
import dev.quorate.backup.capture.SnapshotBackup.Installed;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.SnapshotSource;
import dev.quorate.restore.install.RestoreTool;
import dev.quorate.restore.verify.RestoreVerification;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Carries out a confirmed [InPlacePlan], and backs up the states before and after it.
record InPlaceRun(
        InPlaceCluster cluster,
        ClusterRegistry registry,
        Repositories repositories,
        ClusterBinaries binaries,
        RestoreTool tool) {
    private static final String HOLD_REASON = "the state before an in-place restore";

    /// Compares the sources of an undo or a quorum recovery again.
    interface Replanner {
        InPlacePlan plan(Work confirmed) throws IOException, InterruptedException;
    }

    InPlaceResult apply(InPlacePlan confirmed, Replanner again)
            throws IOException, InterruptedException {
        var handle = cluster.handle();
        var options = cluster.options();
        EtcdBinaries etcd =
                binaries.of(
                        cluster.handle(),
                        confirmed.work().map(Work::version).orElse(cluster.version()),
                        cluster.progress());
        try (var lock =
                        handle.lock(
                                Role.OPERATION,
                                options.command(),
                                options.caller().user(),
                                options.timeouts().lock());
                var _ = cluster.progress().resumable();
                var source = new SnapshotSource(handle, etcd, tool)) {
            if (!handle.record().equals(cluster.record())
                    || !handle.spec().equals(cluster.stored())) {
                throw DataReplacement.changed(handle.name());
            }
            var replacement = new DataReplacement(handle.state(), cluster.target(), source, lock);
            var stopped = false;
            try {
                var plan = confirmed;
                if (plan.work().isPresent()) {
                    stopped = replacement.stopSource(plan.work().get().order().request());
                    plan = stopped ? again.plan(plan.work().get()) : plan;
                    if (plan.revision() < confirmed.revision()) {
                        throw DataReplacement.changed(handle.name());
                    }
                    begin(replacement, source, plan.work().orElseThrow());
                }
                stopped = true;
                return complete(replacement, source);
            } catch (OperatorException failed) {
                if (source.verificationFailed() || failed.code() == ErrorCode.VERIFICATION_FAILED) {
                    throw InPlaceErrors.unverified(failed, handle.record());
                }
                if (stopped && failed.code() != ErrorCode.QUORUM_LOST) {
                    throw InPlaceErrors.unfinished(failed, handle.record());
                }
                throw cluster.withWrittenFiles(failed);
            }
        }
    }

    private void begin(DataReplacement replacement, SnapshotSource source, Work work)
            throws IOException, InterruptedException {
        var handle = cluster.handle();
        var clock = cluster.handle().clock();
        var restore = work.source().preview().inputs().plan();
        var hosts =
                work.order().layout().request().placements().stream()
                        .flatMap(at -> cluster.spec().host(at.host()).stream());
        try (var transfer = cluster.progress().transfer()) {
            source.build(
                    new SnapshotRebuilder(
                            work.source().sources().source(restore.point().target()),
                            restore,
                            clock),
                    hosts.toList(),
                    transfer);
        }
        var staging = cluster.progress().task("Preparing the data of the new members");
        try {
            replacement.begin(
                    work.order(),
                    served -> {
                        staging.close();
                        var view = cluster.observe();
                        if (work.order().request().kind() == Request.Kind.RECOVERY) {
                            cluster.requireNoQuorum(view, work.from());
                        }
                        var saved =
                                served && QuorumStarter.hasQuorum(view)
                                        ? save(view)
                                        : Optional.<String>empty();
                        if (handle.can(Capability.PROVISION)) {
                            ManagedSpec spec = cluster.spec().requireManaged();
                            Restorer.keepAccess(
                                    handle, restore.point().chain().base().manifest(), clock);
                            replacement.lock().check();
                            registry.change(handle, spec.withVersion(source.binaries().version()));
                        }
                        return saved;
                    },
                    clock);
        } finally {
            staging.close();
        }
    }

    private InPlaceResult complete(DataReplacement replacement, SnapshotSource source)
            throws IOException, InterruptedException {
        var handle = cluster.handle();
        var progress = cluster.progress();
        var clock = cluster.handle().clock();
        var record = handle.record();
        var last = record.inPlace().orElseThrow();
        var begun = clock.instant();
        var serving = new AtomicReference<>(begun);
        var members =
                replacement.run(phase ->
                        serving.updateAndGet(
                                time -> phase == Phase.VERIFY ? time : clock.instant()));
        if (members.size() < last.placements().size()) {
            progress.warning(
                    "only %d of the %d restored members are reachable and have their data"
                            .formatted(members.size(), last.placements().size()));
        }
        var remaining = cluster.target().conclude(record.restore());
        // Without a backup in the new lineage, --latest would mean the data that was just replaced.
        var installed = started(last.at()).flatMap(source::installed);
        var _ =
                withBackups(
                        "cannot back up the restored cluster",
                        backups -> backUp(backups, installed));
        var view = cluster.observe();
        dropLostHosts(view);
        try {
            var _ = new InventoryService(repositories.stores(), handle).scan();
        } catch (OperatorException | IOException failed) {
            progress.warning(
                    "status shows the old recovery window until the daemon can list the"
                            + " backup store");
        }
        replacement.finish();
        var verified = source.verification();
        return new InPlaceResult(
                handle.name(),
                handle.state().journal().operations().reversed().stream()
                        .filter(operation -> operation.kind().equals("restore"))
                        .findFirst()
                        .map(Journal.Operation::id),
                view.membership()
                        .map(list -> LineageId.of(list.clusterId(), record.incarnation()).text()),
                last.revision(),
                last.served(),
                last.placements().size(),
                verified.map(RestoreVerification::voters).orElse(0),
                verified.map(RestoreVerification::keys),
                verified.filter(RestoreVerification::matchesSnapshot).isPresent(),
                last.previous().backup(),
                // Otherwise the outage began before this command.
                Optional.of(Duration.between(begun, serving.get()))
                        .filter(_ ->
                                !cluster.restoring()
                                        && !cluster.rebuildsAllNodes()
                                        && last.request().kind() != Request.Kind.RECOVERY),
                remaining);
    }

    /// A host that the cluster has left stays in the spec while it is reachable, because an undo
    /// reads its quarantined data.
    private void dropLostHosts(ClusterView view) throws IOException {
        var kept =
                view.hosts().stream()
                        .filter(host -> host.reachable() || !host.spec().draining())
                        .map(HostView::spec)
                        .toList();
        if (kept.size() < view.hosts().size()) {
            cluster.handle().write(cluster.handle().managedSpec().withHosts(kept));
        }
    }

    /// Returns when the first restored member was about to start. The old members had stopped by
    /// then, so a backup with this time is later than all of their writes.
    private Optional<Instant> started(Instant begun) throws IOException {
        return cluster.handle().state().journal().operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .filter(entry -> entry.step().orElse(null) instanceof PlanStep.StartMember)
                .map(JournalEntry::at)
                .filter(begun::isBefore)
                .min(Comparator.naturalOrder());
    }

    /// Quorate never releases this hold, because the backup has writes that the restore discards.
    private Optional<String> save(ClusterView view) throws IOException, InterruptedException {
        var progress = cluster.progress();
        return withBackups(
                "cannot save the current state, so an undo depends on the quarantined data",
                backups -> {
                    var archived =
                            RecoverySources.attempt(
                                    () -> holdArchived(backups, view),
                                    _ -> Optional.<String>empty());
                    if (archived.isPresent()) {
                        return archived.get();
                    }
                    var id = backUp(backups, Optional.empty());
                    backups.hold(id, HOLD_REASON);
                    progress.note(
                            "Saved the current state as backup %s, which is held until you release it"
                                    .formatted(id));
                    return id;
                });
    }

    private Optional<String> holdArchived(BackupService backups, ClusterView view)
            throws IOException, InterruptedException {
        var chain =
                new ArchivedState(cluster.handle(), backups.scope(), cluster.progress()).find(view);

        if (chain.isEmpty()) {
            return Optional.empty();
        }
        var id = chain.get().base().id().toString();
        if (!chain.get().base().held()) {
            backups.hold(id, HOLD_REASON);
        }
        cluster.progress()
                .note(
                        "The current state (revision %d) can be restored from backup %s and the archive; that backup is held until you release it"
                                .formatted(chain.get().revision(), id));
        return Optional.of(id);
    }

    private String backUp(BackupService backups, Optional<Installed> installed)
            throws IOException, InterruptedException {
        var options = cluster.options();
        return backups.create(
                        options.caller(),
                        options.timeouts().operation(),
                        cluster.progress(),
                        installed)
                .backup()
                .id();
    }

    private interface BackupAction {
        String run(BackupService backups) throws IOException, InterruptedException;
    }

    /// Only warns of a failure, because a broken backup store must not prevent a recovery.
    private Optional<String> withBackups(String warning, BackupAction action)
            throws IOException, InterruptedException {
        try (var scope = repositories.openForWriting(cluster.handle().name(), Optional.empty())) {
            return Optional.of(action.run(new BackupService(cluster.handle().clock(), scope)));
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            cluster.progress()
                    .warning(
                            "%s: %s"
                                    .formatted(
                                            warning,
                                            Text.printable(
                                                    Errors.toOperatorException(failed).problem())));
            return Optional.empty();
        }
    }
}
