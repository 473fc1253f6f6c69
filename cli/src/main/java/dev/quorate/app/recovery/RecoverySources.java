package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.recovery.RecoverySource.Point;
import dev.quorate.app.status.DataComparison;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.restore.kubeadm.ControlPlane;
import dev.quorate.restore.kubeadm.ControlPlane.Node;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Finds every copy of one incarnation's data, and the revision that each would recover. A source
/// that cannot be read is reported and does not hide the others.
///
/// @param state the incarnation to look for
/// @param binaries finds the etcd that reads the members' data
/// @param work keeps the members' snapshots until one is restored
record RecoverySources(
        AppContext app,
        Cluster cluster,
        Previous state,
        Binaries binaries,
        TemporaryDirectory work,
        ProgressListener progress) {
    /// Finds or installs etcd, only when there is data to read.
    interface Binaries {
        EtcdBinaries get() throws IOException, InterruptedException;
    }

    private interface Copier {
        void copyTo(Path member) throws IOException, InterruptedException;
    }

    private interface Reader {
        RecoverySource read() throws IOException, InterruptedException;
    }

    /// Returns the members first. At the same revision they are the better source, because the
    /// archive has no changes of users and roles, and may need an identity to decrypt it.
    List<RecoverySource> find(ClusterView view, List<Node> nodes, Optional<StoreAddress> store)
            throws IOException, InterruptedException {
        var sources = new ArrayList<RecoverySource>();
        for (var host : view.hosts()) {
            if (host.reachable()) {
                sources.addAll(on(host));
            }
        }
        var known = ControlPlane.known(cluster.record());
        for (var node : nodes) {
            var etcd = node.etcd();
            Copier copier =
                    target ->
                            node.shell()
                                    .copyData(etcd.dataDir(), state.incarnation(), known, target);
            sources.add(
                    attempt(
                            etcd.member(),
                            node.name(),
                            () -> read(etcd.member(), node.name(), 0, copier)));
        }
        var address =
                store.isPresent()
                        ? store.get()
                        : ClusterStore.address(app.stateDirectory(), cluster);
        sources.add(attempt(RecoverySource.BACKUP, address.toString(), () -> backups(store)));
        return sources;
    }

    private List<RecoverySource> on(HostView host) throws IOException, InterruptedException {
        var owner =
                host.identity().filter(found -> found.incarnation().equals(state.incarnation()));
        if (owner.isPresent()) {
            var member = owner.get().member();
            return List.of(
                    host.data() == HostView.Data.PRESENT
                            ? attempt(
                                    member,
                                    host.name(),
                                    () ->
                                            checked(
                                                    member(host, member, Optional.empty()),
                                                    owner.get().id()))
                            : RecoverySource.unusable(member, host.name(), "the data is missing"));
        }
        var sources = new ArrayList<RecoverySource>();
        // A member that was removed earlier may have diverged, as after a split brain.
        for (var data : cluster.hosts().listQuarantined(host.spec())) {
            if (data.reason().startsWith(QuarantineData.BEFORE_RESTORE)
                    && data.record() instanceof MemberRecord.Present(var record)
                    && record.incarnation().equals(state.incarnation())) {
                sources.add(
                        attempt(
                                record.member(),
                                host.name(),
                                () ->
                                        checked(
                                                member(
                                                        host,
                                                        record.member(),
                                                        Optional.of(data.name())),
                                                record.memberId())));
            }
        }
        return sources;
    }

    /// Marks a member that the daemon has found to differ. Its data can still be structurally
    /// intact.
    private RecoverySource checked(RecoverySource source, Optional<MemberId> id)
            throws IOException {
        return DataComparison.file(cluster.state())
                .readIfValid()
                .filter(last ->
                        source.problem().isEmpty()
                                && id.filter(last.differing()::contains).isPresent())
                .map(last ->
                        source.withProblem(
                                "differs from other members (HashKV at revision %d); used only with recover-quorum --from"
                                        .formatted(last.revision())))
                .orElse(source);
    }

    private static RecoverySource attempt(String name, String location, Reader reader)
            throws IOException, InterruptedException {
        try {
            return reader.read();
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException failed) {
            return RecoverySource.unusable(name, location, failed.problem());
        } catch (IOException failed) {
            return RecoverySource.unusable(
                    name,
                    location,
                    failed.getClass() == IOException.class
                            ? String.valueOf(failed.getMessage())
                            : Errors.toOperatorException(failed).problem());
        }
    }

    private RecoverySource member(HostView host, String member, Optional<String> quarantined)
            throws IOException, InterruptedException {
        return read(
                member,
                host.name(),
                host.answered().map(status -> status.dbSize()).orElse(0L),
                target -> cluster.hosts().copyData(host.spec(), quarantined, target));
    }

    /// @param bytes the size of the database, or 0 if it is unknown
    private RecoverySource read(String member, String host, long bytes, Copier copier)
            throws IOException, InterruptedException {
        var etcd = binaries.get();
        var directory = work.resolve(host, 2 * bytes);
        var file = directory.resolveSibling("%s-on-%s.db".formatted(member, host));
        try (var _ = progress.task("Reading the data of %s on host %s".formatted(member, host))) {
            copier.copyTo(
                    Files.createDirectories(directory.resolve("data"), DurableFiles.OWNER_DIRECTORY)
                            .resolve("member"));
            var lineage =
                    LineageId.of(
                            new IsolatedEtcd(etcd, directory).snapshotTo(file).clusterId(),
                            state.incarnation());
            try (var snapshot = SnapshotFile.open(file)) {
                return switch (snapshot.verify(TrailerRule.REQUIRED)) {
                    case SnapshotVerdict.Intact(var report) ->
                            RecoverySource.usable(
                                    member,
                                    host,
                                    report.revision(),
                                    new Point(new RestoreTarget.File(file), lineage));
                    case SnapshotVerdict.Corrupt(var findings) ->
                            RecoverySource.unusable(
                                    member, host, "the data is corrupt: " + findings.getFirst());
                };
            }
        } finally {
            DurableFiles.deleteTree(directory);
        }
    }

    private RecoverySource backups(Optional<StoreAddress> store) throws IOException {
        try (var scope = BackupScope.openForReading(app, cluster.name(), store);
                var _ = progress.task("Reading the backup store")) {
            var key = scope.trustedKey().orElseThrow();
            var location = scope.address().toString();
            var catalog = scope.catalog();
            var lineages = scope.repository().lineages(key);
            var own =
                    catalog.backups().stream()
                            .map(backup -> backup.lineage())
                            .filter(lineage -> lineage.isOf(state.incarnation()))
                            .findFirst()
                            .map(lineages::current);
            var end =
                    RecoveryWindow.of(catalog, scope.log().catalog(), key).newest().stream()
                            .filter(range -> own.equals(Optional.of(range.lineage())))
                            .findFirst();
            // The window leaves out a suspect backup, and a restore often follows a mass deletion.
            var saved =
                    catalog.backups().stream()
                            .filter(backup ->
                                    state.backup().equals(Optional.of(backup.id().toString())))
                            .filter(backup ->
                                    end.isEmpty()
                                            || backup.manifest().revision() > end.get().last())
                            .findFirst();
            if (saved.isPresent()) {
                var manifest = saved.get().manifest();
                var point =
                        new Point(
                                new RestoreTarget.Snapshot(manifest.id().toString()),
                                manifest.lineage());
                return RecoverySource.usable(
                        RecoverySource.BACKUP, location, manifest.revision(), point);
            }
            if (end.isEmpty()) {
                return RecoverySource.unusable(
                        RecoverySource.BACKUP, location, "no backup of this data exists");
            }
            long last = end.get().last();
            var point = new Point(new RestoreTarget.Revision(last, own), end.get().lineage());
            return RecoverySource.usable(RecoverySource.BACKUP, location, last, point);
        }
    }
}
