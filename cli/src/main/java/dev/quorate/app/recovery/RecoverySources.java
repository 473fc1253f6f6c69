package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.Errors;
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
import dev.quorate.backup.status.SpoolState;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.replace.SourceChoice;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Finds every copy of one incarnation's data, and the revision that each would recover. A source
/// that cannot be read is reported and does not hide the others.
///
/// @param state the incarnation to look for
/// @param work keeps the members' snapshots until one is restored
record RecoverySources(InPlaceCluster cluster, Previous state, TemporaryDirectory work) {
    /// The sources that were compared.
    ///
    /// @param from the source that the operator has named
    record Choice(
            List<RecoverySource> sources,
            Optional<RecoverySource> selected,
            Optional<String> from) {
        long highestRevision() {
            return sources.stream()
                    .flatMap(source -> source.revision().stream())
                    .reduce(0L, Math::max);
        }

        /// Describes what the selected source lacks.
        List<String> notes(ClusterRecord.Request request, Cluster cluster) throws IOException {
            if (selected.isEmpty()) {
                return List.of();
            }
            var notes = new ArrayList<String>();
            long revision = selected.get().revision().orElseThrow();
            long best =
                    SourceChoice.select(sources, Optional.empty())
                            .flatMap(RecoverySource::revision)
                            .orElse(0L);
            if (revision < best) {
                notes.add(
                        "Another source has %s more. Without --from, that one is used."
                                .formatted(Text.count(best - revision, "revision")));
            }
            int spooled = SpoolState.ofAnyMachine(cluster.state()).segments();
            if (spooled > 0 && cluster.daemon().isEmpty()) {
                notes.add(
                        "The backups lack %s on the daemon's machine, which may be newer. To upload them first, run there: quorate daemon run"
                                .formatted(Text.count(spooled, "archive segment")));
            }
            if (!(selected.get().point().orElseThrow().target() instanceof RestoreTarget.File)) {
                notes.add(
                        "Writes after revision %d were not backed up and are lost."
                                .formatted(revision));
            } else if (request.kind() == ClusterRecord.Request.Kind.RECOVERY) {
                notes.add(
                        "Writes that %s did not know to be committed are lost, even if clients saw them acknowledged."
                                .formatted(selected.get().name()));
            }
            notes.add("Watchers must relist, and lease TTLs restart.");
            return notes;
        }
    }

    private interface Reader {
        RecoverySource read() throws IOException, InterruptedException;
    }

    /// Lists the members first. At the same revision they are the better source, because the
    /// archive has no changes of users and roles, and may need an identity to decrypt it.
    ///
    /// @param from a member or [RecoverySource#BACKUP]; empty for the source that loses least
    Choice choose(TargetReport report, ClusterView view, Optional<String> from)
            throws IOException, InterruptedException {
        long bytes = view.answers().stream().mapToLong(Answered::dbSize).max().orElse(0);
        var sources = new ArrayList<RecoverySource>();
        for (var copy : report.copiesOf(state.incarnation())) {
            sources.add(
                    copy.data() == TargetReport.Data.MISSING
                            ? RecoverySource.unusable(
                                    copy.member(), copy.host(), "the data is missing")
                            : attempt(
                                    copy.member(),
                                    copy.host(),
                                    () -> checked(read(copy, bytes), copy.id())));
        }
        var store = cluster.options().store();
        var address =
                store.isPresent()
                        ? store.get()
                        : ClusterStore.address(cluster.app().stateDirectory(), cluster.handle());
        var members =
                sources.stream()
                        .flatMap(source -> source.point().stream())
                        .map(Point::lineage)
                        .findFirst();
        sources.add(
                attempt(RecoverySource.BACKUP, address.toString(), () -> backups(store, members)));
        var selected = SourceChoice.select(sources, from);
        if (selected.isEmpty()) {
            throw noSource(sources, from);
        }
        return new Choice(sources, selected, from);
    }

    private OperatorException noSource(List<RecoverySource> sources, Optional<String> from) {
        var found =
                sources.stream()
                        .map(source -> source.name() + ": " + source.problem().orElse("usable"))
                        .collect(Collectors.joining("; "));
        return new OperatorException(
                from.isPresent() ? Failure.BAD_INPUT : Failure.TARGET_UNREACHABLE,
                ErrorCode.NO_RECOVERY_SOURCE,
                "%s (%s)"
                        .formatted(
                                from.map(name -> "cannot recover from " + name)
                                        .orElse("no member's data and no backup can be recovered"),
                                found),
                "Nothing was changed.",
                from.isPresent()
                        ? "run the same command with a usable source, or without --from"
                        : "quorate backup window -c %1$s  # checks the store, and shows older data\nquorate restore run -c %1$s --latest --in-place  # if there is older data\nquorate restore run -c %1$s --from-file FILE --in-place  # if you have a snapshot file"
                                .formatted(cluster.handle().name()));
    }

    /// Marks a member that the daemon has found to differ. Its data can still be structurally
    /// intact.
    private RecoverySource checked(RecoverySource source, Optional<MemberId> id)
            throws IOException {
        return DataComparison.file(cluster.handle().state())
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

    /// @param bytes the size of the database, or 0 if it is unknown
    private RecoverySource read(TargetReport.Copy copy, long bytes)
            throws IOException, InterruptedException {
        var member = copy.member();
        var host = copy.host();
        var etcd = cluster.binaries(cluster.version());
        var directory = work.resolve(host, 2 * bytes);
        var file = directory.resolveSibling("%s-on-%s.db".formatted(member, host));
        try (var _ =
                cluster.progress()
                        .task("Reading the data of %s on host %s".formatted(member, host))) {
            cluster.target()
                    .fetch(
                            copy,
                            Files.createDirectories(
                                            directory.resolve("data"), DurableFiles.OWNER_DIRECTORY)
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

    /// An external cluster keeps its incarnation when its owner rebuilds it, so one incarnation can
    /// have the lineages of several clusters.
    ///
    /// @param members the lineage of the members' data, if any was readable
    private RecoverySource backups(Optional<StoreAddress> store, Optional<LineageId> members)
            throws IOException {
        try (var scope = BackupScope.openForReading(cluster.app(), cluster.handle().name(), store);
                var _ = cluster.progress().task("Reading the backup store")) {
            var key = scope.trustedKey().orElseThrow();
            var location = scope.address().toString();
            var catalog = scope.catalog();
            var lineages = scope.repository().lineages(key);
            var own =
                    members.or(() ->
                                    catalog.backups().reversed().stream()
                                            .filter(backup ->
                                                    state.backup()
                                                            .map(backup.id().toString()::equals)
                                                            .orElse(false))
                                            .map(backup -> backup.lineage())
                                            .findFirst())
                            .or(() ->
                                    catalog.backups().reversed().stream()
                                            .map(backup -> backup.lineage())
                                            .filter(lineage -> lineage.isOf(state.incarnation()))
                                            .findFirst())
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
