package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.recovery.RecoverySource.Point;
import dev.quorate.app.rescue.SurvivorCopy;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.Successions.Replacement;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.SourceChoice;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Finds every copy of one incarnation's data, and the revision that each would recover. A source
/// that cannot be read is reported and does not hide the others.
///
/// @param state the incarnation to look for
/// @param work keeps the members' snapshots until one is restored
record RecoverySourceSelector(
        InPlaceCluster cluster,
        Repositories repositories,
        ClusterBinaries binaries,
        Previous state,
        TemporaryDirectory work) {
    /// The sources that were compared.
    ///
    /// @param from the source that the operator has named
    /// @param complete whether the sources together have every acknowledged write
    /// @param otherClusters describes the lost writes of members that have formed another cluster
    record Choice(
            List<RecoverySource> sources,
            Optional<RecoverySource.Usable> selected,
            Wanted from,
            boolean complete,
            List<String> otherClusters) {
        /// For a restore, whose source the operator has named.
        static final Choice NONE =
                new Choice(List.of(), Optional.empty(), Wanted.BEST, false, List.of());

        long highestRevision() {
            return sources.stream()
                    .flatMap(source -> source.revision().stream())
                    .reduce(0L, Math::max);
        }

        /// Describes each member that an earlier comparison could read, and this one cannot. It may
        /// have accepted writes in between.
        List<String> unreadableSince(Choice earlier) {
            var unreadable = new ArrayList<String>();
            for (RecoverySource before : earlier.sources()) {
                if (!before.isMember() || before.revision().isEmpty()) {
                    continue;
                }
                Optional<RecoverySource> now =
                        sources.stream()
                                .filter(each -> each.name().equals(before.name()))
                                .findFirst();
                if (now.flatMap(RecoverySource::revision).isEmpty()) {
                    String cause =
                            now.flatMap(RecoverySource::problem)
                                    .map(Problem::text)
                                    .orElse("its host does not show the data");
                    unreadable.add("%s (%s)".formatted(before.name(), cause));
                }
            }
            return unreadable;
        }

        /// Counts no log towards a majority that an earlier comparison did not find. Its member may
        /// have lost its data, and have received it again from one that lacks the last writes.
        Choice after(Choice earlier) {
            boolean hasNewLogs = !earlier.unreadableSince(this).isEmpty();
            if (hasNewLogs && !earlier.complete()) {
                return new Choice(sources, selected, from, /* complete= */ false, otherClusters);
            }
            return this;
        }

        /// Moves the selected snapshot to a holder, unless the backups are selected.
        void holdSelected(SurvivorCopy holder) throws IOException {
            RecoverySource.Usable usable = selected.orElseThrow();
            if (usable.point().target() instanceof RestoreTarget.File(Path file)) {
                holder.hold(file, usable.source().name(), usable.revision());
            }
        }

        /// Describes what the selected source lacks.
        List<String> notes(Cluster cluster) throws IOException {
            if (selected.isEmpty()) {
                return List.of();
            }
            var notes = new ArrayList<String>();
            long revision = selected.get().revision();
            long best =
                    SourceChoice.select(sources, Wanted.BEST)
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
                        "The backups lack %s on the daemon's machine, which may be newer. To upload them first, start the daemon there."
                                .formatted(Text.count(spooled, "archive segment")));
            }
            notes.addAll(selected.get().source().notes());

            return notes;
        }

        /// Says which data the selected source may lack.
        List<String> losses() {
            if (selected.isEmpty()) {
                return List.of();
            }
            RecoverySource source = selected.get().source();
            long revision = selected.get().revision();
            var losses = new ArrayList<>(source.losses());
            boolean fromBackups = !(selected.get().point().target() instanceof RestoreTarget.File);
            if (fromBackups && source.problem().isPresent()) {
                losses.add(
                        "Writes after revision %d are not restored, although newer backups may have them."
                                .formatted(revision));
            } else if (fromBackups) {
                losses.add(
                        "Any writes after revision %d were not backed up and are lost."
                                .formatted(revision));
            } else if (!complete || revision < highestRevision()) {
                losses.add(
                        "Writes that never reached %s are lost, even if clients saw them acknowledged."
                                .formatted(source.name()));
            }
            losses.addAll(otherClusters);
            return losses;
        }
    }

    /// The backups that the trusted key covers.
    ///
    /// @param replaced present if another key says that it has continued them
    /// @param lostHistory the revision of `--latest`, if the source is of a cluster that has lost
    ///   it
    private record Stored(
            RecoverySource source, Optional<Replacement> replaced, Optional<Long> lostHistory) {
        static Stored unreadable(String location, OperatorException failed) {
            return new Stored(
                    RecoverySource.unusable(RecoverySource.BACKUP, location, failed.problem()),
                    Optional.empty(),
                    Optional.empty());
        }

        /// Moves the data of an empty cluster that has the old ID into that cluster's lineage, so
        /// that the restored data stays suspect. A log shows only the ID, so the revision must
        /// decide.
        RecoverySource.Usable withTrueLineage(RecoverySource.Usable data) {
            if (lostHistory.isEmpty()) {
                return data;
            }
            RecoverySource.Usable empty = source.ifUsable().orElseThrow();
            LineageId lineage = empty.point().lineage();
            boolean isEarlierData =
                    LostHistory.lostMost(empty.revision(), lostHistory.get())
                            && !LostHistory.lostMost(data.revision(), lostHistory.get());
            if (isEarlierData || !lineage.clusterId().equals(data.point().lineage().clusterId())) {
                return data;
            }
            return new RecoverySource.Usable(
                    data.source(), data.revision(), new Point(data.point().target(), lineage));
        }
    }

    interface Reader<T> {
        T read() throws IOException, InterruptedException;
    }

    /// Lists the members first. At the same revision they are the better source, because the
    /// archive has no changes of users and roles, and may need an identity to decrypt it.
    ///
    /// @param from may name a member or [RecoverySource#BACKUP]
    Choice choose(Request request, DataReport report, ClusterView view, Wanted from)
            throws IOException, InterruptedException {
        long bytes = view.answers().stream().mapToLong(Answered::dbSize).max().orElse(0);
        var store = cluster.options().store();
        var address = store.isPresent() ? store.get() : cluster.handle().backupStore();
        try (var survivors =
                new Survivors(
                        cluster,
                        repositories,
                        binaries,
                        work,
                        report.hosts().size(),
                        from.equals(Wanted.BEST))) {
            for (var copy : report.copiesOf(state.incarnation())) {
                survivors.fetch(copy, bytes);
            }
            if (!cluster.handle().can(Capability.GUARD_HISTORY)) {
                survivors.separateBootstraps(from);
            }
            var members = survivors.lineage(state.incarnation());
            Stored stored =
                    attempt(
                            () -> readStore(survivors),
                            failed -> Stored.unreadable(address.toString(), failed));
            RecoverySource backups = stored.source();
            var usual =
                    members.or(() -> backups.point().map(Point::lineage))
                            .orElse(LineageId.of(0, state.incarnation()));
            var sources =
                    new ArrayList<>(
                            survivors.read(
                                    state.incarnation(), usual, backups.revision().orElse(0L)));
            sources.add(backups);
            var selected =
                    SourceChoice.select(sources, from)
                            .flatMap(RecoverySource::ifUsable)
                            .map(stored::withTrueLineage);
            boolean losesNothing = selected.isPresent() && survivors.haveEveryWrite();
            if (stored.replaced().isPresent() && from.equals(Wanted.BEST) && !losesNothing) {
                throw newerBackupsMayExist(stored.replaced().get());
            }
            if (selected.isEmpty()) {
                throw noSource(sources, from);
            }
            RecoverySource best = selected.get().source();
            // An undo has no --from.
            if (request.kind() == Request.Kind.RECOVERY
                    && from.equals(Wanted.BEST)
                    && survivors.isAmbiguous(best)) {
                throw ambiguous(sources);
            }
            return new Choice(
                    sources,
                    selected,
                    from,
                    survivors.haveEveryWrite(),
                    survivors.lossesOfOtherClusters(best));
        }
    }

    /// Returns the error for a store in which an unknown key has replaced the signing key. After
    /// the loss of all hosts, nothing else shows that this state is from before a key rotation. The
    /// record may also be forged, so `--from` passes this check.
    private OperatorException newerBackupsMayExist(Replacement replaced) {
        return ErrorCode.UNKNOWN_SUCCESSOR.error(
                "cannot tell which source loses least: %s, which this state does not have"
                        .formatted(replaced.text()),
                ClaimConflict.recovery(cluster.handle().name())
                        .or(
                                Remedy.check(
                                        "if there is no escrow, run the same command with --trust"
                                                + " and the new key's fingerprint"))
                        .or(replaced.undo()));
    }

    private OperatorException ambiguous(List<RecoverySource> sources) {
        String found =
                sources.stream()
                        .filter(source -> source.revision().isPresent())
                        .map(source ->
                                "%s has revision %d"
                                        .formatted(source.name(), source.revision().orElseThrow()))
                        .collect(Collectors.joining(", "));
        return ErrorCode.SPLIT_BRAIN
                .error(
                        "cannot tell which source has the data to keep, because the members have"
                                + " the data of several clusters: "
                                + found,
                        namedSources(sources)
                                .then(
                                        Remedy.check(
                                                "then run the command with the right source,"
                                                        + " without --dry-run")))
                .as(Failure.REFUSED);
    }

    /// Returns a dry run for each readable source.
    private Remedy namedSources(List<RecoverySource> sources) {
        return sources.stream()
                .filter(source -> source.revision().isPresent())
                .map(source ->
                        Subcommand.DR_RECOVER_QUORUM
                                .on(cluster.handle().name())
                                .with("--from", source.name(), "--dry-run")
                                .comment("shows what is lost"))
                .collect(Remedy.inOrder());
    }

    private OperatorException noSource(List<RecoverySource> sources, Wanted from) {
        var found =
                sources.stream()
                        .map(source ->
                                source.name()
                                        + ": "
                                        + source.problem().map(Problem::text).orElse("usable"))
                        .collect(Collectors.joining("; "));
        if (from instanceof Wanted.Named(var name)) {
            return ErrorCode.NO_RECOVERY_SOURCE
                    .error(
                            "cannot recover from %s (%s)".formatted(name, found),
                            Subcommand.DR_RECOVER_QUORUM
                                    .on(cluster.handle().name())
                                    .comment("compares all sources, and asks before it uses one"))
                    .as(Failure.BAD_INPUT);
        }
        return ErrorCode.NO_RECOVERY_SOURCE
                .error(
                        "no member's data and no backup can be recovered (%s)".formatted(found),
                        lastResorts(sources))
                .as(Failure.TARGET_UNREACHABLE);
    }

    private Remedy lastResorts(List<RecoverySource> sources) {
        String name = cluster.handle().name();

        Remedy checkStore =
                Subcommand.BACKUP_STATUS.on(name).comment("checks the store, and shows older data");
        Remedy olderData =
                Subcommand.RESTORE_RUN
                        .on(name)
                        .with("--latest", "--in-place")
                        .comment("if there is older data");
        Remedy snapshotFile =
                Subcommand.RESTORE_RUN
                        .on(name)
                        .with("--from-file", "FILE", "--in-place")
                        .comment("if you have a snapshot file");
        return namedSources(sources).then(checkStore).then(olderData).then(snapshotFile);
    }

    /// Marks a member that the daemon has found to differ. Its data can still be structurally
    /// intact.
    static RecoverySource checked(InPlaceCluster cluster, RecoverySource source, MemberId id)
            throws IOException {
        return cluster.handle()
                .state()
                .dataComparison()
                .filter(last -> source.problem().isEmpty() && last.differing().contains(id))
                .map(last ->
                        source.withProblem(
                                "differs from other members (HashKV at revision %d); used only with recover-quorum --from"
                                        .formatted(last.revision())))
                .orElse(source);
    }

    /// Runs a reader, and turns the cause of its failure into a result.
    static <T> T attempt(Reader<T> reader, Function<OperatorException, T> otherwise)
            throws IOException, InterruptedException {
        try {
            return reader.read();
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            return otherwise.apply(Errors.toOperatorException(failed));
        }
    }

    private Stored readStore(Survivors survivors) throws IOException, InterruptedException {
        try (var scope = cluster.options().openBackups(repositories, cluster.handle().name());
                var _ = cluster.progress().task("Reading the backup store")) {
            var stored =
                    TrustedHistory.open(scope, cluster.handle().clock(), ProgressListener.NONE);
            StoredHistory all = stored.all();
            RecoverySource source = backups(stored, scope.address().toString(), survivors);
            Optional<Long> lostHistory =
                    source.point()
                            .filter(point -> all.backups().isLost(point.lineage()))
                            .flatMap(_ -> all.window().latest())
                            .map(RecoveryWindow.Range::last);
            Optional<Replacement> replaced = scope.replacedKey();
            if (replaced.isPresent() && source.problem().isEmpty()) {
                source = source.withProblem("another key may have signed newer backups");
            }
            return new Stored(source, replaced, lostHistory);
        }
    }

    /// Returns the best source that the backups offer. An adopted cluster keeps its incarnation
    /// when its owner rebuilds it, so one incarnation can have the lineages of several clusters.
    ///
    /// @param survivors show the lineage of the members' data, if any was readable
    private RecoverySource backups(TrustedHistory stored, String location, Survivors survivors)
            throws IOException, InterruptedException {

        var catalog = stored.all().backups();
        var history = stored.select().history();
        var written =
                survivors
                        .lineage(state.incarnation())
                        .or(() ->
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
                        .map(history::lastDescendant);
        boolean unknown =
                survivors.lineage(state.incarnation()).isEmpty() && state.backup().isEmpty();
        if (unknown && history.window().undecided()) {
            return RecoverySource.unusable(
                    RecoverySource.BACKUP,
                    location,
                    "they have two histories; choose one with restore run --latest --in-place");
        }
        // Nothing is left of an empty cluster that has replaced the real one, so nothing speaks for
        // it.
        Optional<LineageId> own =
                unknown && catalog.afterLostHistory().isPresent()
                        ? history.window().latest().map(RecoveryWindow.Range::lineage)
                        : written;
        // A daemon may have taken a restored StatefulSet for a successor of the old data.
        long restoredFrom =
                cluster.record()
                        .inPlace()
                        .filter(last -> last.previous().equals(state) && last.served() > 0)
                        .map(InPlace::served)
                        .orElse(Long.MAX_VALUE);
        var end =
                history.window().newest().stream()
                        .filter(range -> own.equals(Optional.of(range.lineage())))
                        .filter(range -> range.last() < restoredFrom)
                        .findFirst();
        // The window includes a backup after a mass deletion, but no other suspect one.
        var saved =
                catalog.backups().stream()
                        .filter(backup ->
                                state.backup().equals(Optional.of(backup.id().toString())))
                        .filter(backup ->
                                end.isEmpty() || backup.manifest().revision() > end.get().last())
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
