package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.recovery.RecoverySource.Point;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.replace.DataReport.Copy;
import dev.quorate.manager.replace.DataReport.Data;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rescue.BackupComparison;
import dev.quorate.restore.rescue.Rescue;
import dev.quorate.restore.rescue.RescueResult;
import dev.quorate.restore.rescue.Verdict;
import dev.quorate.restore.rescue.read.Bootstrap;
import dev.quorate.restore.rescue.read.Damage;
import dev.quorate.restore.rescue.read.StoppedMember;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Copies the data of a cluster's members to this machine, and rescues each copy.
///
/// A log can end in entries that are not marked as committed. They may have been acknowledged, so
/// they are kept, unless a log with a later term or the backups show that they were replaced.
final class Survivors implements Closeable {
    /// The errors of this machine's scratch space and etcd binaries.
    private static final Set<ErrorCode> LOCAL_PROBLEMS =
            EnumSet.of(
                    ErrorCode.SCRATCH_SPACE,
                    ErrorCode.ETCD_NOT_FOUND,
                    ErrorCode.ETCD_DENIED,
                    ErrorCode.ETCD_TIMEOUT,
                    ErrorCode.BINARY_UNUSABLE,
                    ErrorCode.CHECKSUM_MISMATCH,
                    ErrorCode.CONFIG_INVALID,
                    ErrorCode.BUSY,
                    ErrorCode.UNSAFE,
                    ErrorCode.UNSUPPORTED_VERSION);

    private final InPlaceCluster cluster;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final TemporaryDirectory work;
    private final Map<StoppedMember, Copy> copies = new LinkedHashMap<>();
    private final List<RecoverySource> unusable = new ArrayList<>();
    private final int hosts;
    private final boolean automatic;

    /// The copies by their bootstrap, with the one to recover first. Empty for a managed cluster,
    /// whose members never bootstrap again.
    private List<Bootstrap> bootstraps = List.of();

    private boolean majority;
    private boolean latestLogApplied;
    private long backedUp;
    private Optional<StoppedMember> backup = Optional.empty();

    /// @param work keeps the snapshot files
    /// @param hosts the number of hosts, including those without readable data
    /// @param automatic whether the operator has named no source
    Survivors(
            InPlaceCluster cluster,
            Repositories repositories,
            ClusterBinaries binaries,
            TemporaryDirectory work,
            int hosts,
            boolean automatic) {
        this.hosts = hosts;
        this.automatic = automatic;
        this.cluster = cluster;
        this.repositories = repositories;
        this.binaries = binaries;
        this.work = work;
    }

    /// @param bytes the size of the database, or 0 if it is unknown
    void fetch(Copy copy, long bytes) throws IOException, InterruptedException {
        RecoverySourceSelector.Reader<Optional<String>> reader =
                () -> {
                    copies.put(download(copy, bytes), copy);
                    return Optional.empty();
                };
        attempt(reader, Optional::of)
                .map(problem -> RecoverySource.unusable(copy.member(), copy.host(), problem))
                .ifPresent(unusable::add);
    }

    private StoppedMember download(Copy copy, long bytes) throws IOException, InterruptedException {
        var directory = work.resolve(copy.host(), 2 * bytes);
        var task = "Copying the data of %s on host %s".formatted(copy.member(), copy.host());
        try (var _ = cluster.progress().task(task)) {
            Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
            cluster.driver().fetch(copy, directory.resolve("member"));
            if (!StoppedMember.hasData(directory)) {
                throw new IOException("it has neither a database nor a log");
            }
            return StoppedMember.open(directory);
        } catch (IOException | OperatorException failed) {
            DurableFiles.deleteTree(directory);
            // Data without a log is reported as missing, but may have a database.
            boolean emptyQuarantine =
                    copy.quarantine().isPresent() && failed instanceof NoSuchFileException;
            if ((copy.data() == Data.MISSING || emptyQuarantine)
                    && failed instanceof IOException
                    && !Thread.currentThread().isInterrupted()) {
                throw new IOException("the data is missing", failed);
            }
            throw failed;
        }
    }

    /// Reads a source, or returns the fallback for its problem. When the source is chosen
    /// automatically, a local problem is rethrown. A problem of this machine must not make an older
    /// source look like the best one.
    private <T> T attempt(RecoverySourceSelector.Reader<T> reader, Function<String, T> otherwise)
            throws IOException, InterruptedException {
        return RecoverySourceSelector.attempt(
                reader,
                failed -> {
                    if (automatic
                            && (LOCAL_PROBLEMS.contains(failed.code())
                                    || ErrorText.isDiskFull(failed))) {
                        throw failed;
                    }
                    return otherwise.apply(failed.problem());
                });
    }

    /// Separates the copies of members that have bootstrapped again from those of the original
    /// cluster. Must follow the last [#fetch].
    void separateBootstraps(Wanted from) throws IOException {
        var found = new ArrayList<>(Bootstrap.group(copies.keySet()));
        if (from instanceof Wanted.Named(var name)) {
            found.sort(Comparator.comparing(each -> !names(each).contains(name)));
        }
        bootstraps = found;
    }

    private List<String> names(Bootstrap bootstrap) {
        return bootstrap.members().stream().map(each -> copy(each).member()).sorted().toList();
    }

    /// Returns the copies with the most recent log first, but those of other bootstraps last.
    private List<StoppedMember> ranked() {
        if (bootstraps.isEmpty()) {
            return StoppedMember.mostRecentFirst(copies.keySet());
        }
        return bootstraps.stream().flatMap(each -> each.members().stream()).toList();
    }

    /// Returns the copies that are from the same cluster as the first of [#ranked].
    private List<StoppedMember> related(List<StoppedMember> ranked) throws IOException {
        if (!bootstraps.isEmpty()) {
            return bootstraps.getFirst().members();
        }
        var related = new ArrayList<StoppedMember>();
        for (var directory : ranked) {
            if (related.isEmpty() || !directory.foreignTo(ranked.getFirst())) {
                related.add(directory);
            }
        }
        return related;
    }

    /// Returns whether the logs may be those of a cluster that has started empty, or compete with
    /// such logs.
    private boolean mayMixBootstraps() {
        if (bootstraps.isEmpty()) {
            return false;
        }

        return bootstraps.size() > 1 || bootstraps.getFirst().mayBeRepeated(hosts);
    }

    /// Returns whether only the operator can tell if a source has the data to keep. The backups may
    /// have followed a cluster that has started empty, because it has the same ID.
    boolean isAmbiguous(RecoverySource best) {
        List<Bootstrap> written = bootstraps.stream().filter(Bootstrap::mayHaveWrites).toList();
        if (best.name().equals(RecoverySource.BACKUP)
                && written.stream().anyMatch(Bootstrap::startedEmpty)) {
            return true;
        }
        return bootstraps.stream()
                        .filter(each ->
                                !each.startedEmpty() && each.members().getFirst().log().size() > 0)
                        .count()
                > 1;
    }

    /// Describes the writes of the clusters that a source is not from.
    List<String> lossesOfOtherClusters(RecoverySource selected) {
        var losses = new ArrayList<String>();
        for (Bootstrap other : bootstraps) {
            boolean recovered =
                    other.equals(bootstraps.getFirst())
                            && !(other.startedEmpty()
                                    && selected.name().equals(RecoverySource.BACKUP));
            // Several members may have quorum, and accept their first write at any time.
            if (!recovered
                    && (other.mayHaveWrites()
                            || (other.startedEmpty() && other.members().size() > 1))) {
                losses.add(
                        "All writes to the %s on %s are lost, even if clients saw them acknowledged. It has accepted %s so far, and its data is quarantined."
                                .formatted(
                                        other.startedEmpty()
                                                ? "cluster that has started empty"
                                                : "separate cluster",
                                        String.join(", ", names(other)),
                                        other.mayHaveWrites() ? "some" : "none"));
            }
        }
        return losses;
    }

    /// Keeps the data of a cluster that has started empty from being selected automatically.
    private RecoverySource checked(RecoverySource source, StoppedMember directory)
            throws IOException {
        boolean startedEmpty =
                bootstraps.stream()
                        .anyMatch(
                                each -> each.startedEmpty() && each.members().contains(directory));
        if (startedEmpty && source.revision().isPresent()) {
            return source.withProblem("has started empty; used only with recover-quorum --from");
        }
        return RecoverySourceSelector.checked(cluster, source, idOf(directory));
    }

    /// Returns the lineage of the members' data, if any log shows the cluster ID.
    Optional<LineageId> lineage(Incarnation incarnation) {
        return ranked().stream()
                .flatMap(directory -> lineage(directory, incarnation).stream())
                .findFirst();
    }

    private static Optional<LineageId> lineage(StoppedMember directory, Incarnation incarnation) {
        long id = directory.log().clusterId();
        return id == 0 ? Optional.empty() : Optional.of(LineageId.of(id, incarnation));
    }

    /// Returns the sources, with the most recent log first.
    ///
    /// @param usual the lineage of data without a log
    /// @param lastBackedUp the last revision in the backups, or 0
    List<RecoverySource> read(Incarnation incarnation, LineageId usual, long lastBackedUp)
            throws IOException, InterruptedException {
        backedUp = lastBackedUp;
        List<StoppedMember> ranked = ranked();
        List<StoppedMember> related = related(ranked);
        // The logs of an adopted cluster can be from one that has started empty.
        majority =
                (automatic || cluster.handle().can(Capability.GUARD_HISTORY))
                        && !mayMixBootstraps()
                        && hasMajority(related);
        var sources = new ArrayList<RecoverySource>();
        for (var directory : ranked) {
            var copy = copy(directory);
            var lineage = lineage(directory, incarnation).orElse(usual);
            long last =
                    related.contains(directory)
                            ? directory.log().lastAgreedWith(ranked.getFirst().log())
                            : Long.MAX_VALUE;
            RecoverySource source =
                    rescue(copy.member(), copy.host(), List.of(directory), last, lineage);
            if (sources.isEmpty()) {
                compareBootstrapWithLastBackup(source);
            }
            sources.add(checked(source, directory));
        }
        latestLogApplied = !related.isEmpty() && isExact(sources.getFirst());
        if (!related.isEmpty() && !latestLogApplied) {
            var lineage = lineage(incarnation).orElse(usual);
            var all = new ArrayList<>(related);
            if (sources.getFirst().verdict().filter(Verdict::consistent).isEmpty()) {
                RecoverySourceSelector.attempt(
                                () -> newestBackup(lineage), _ -> Optional.<StoppedMember>empty())
                        .ifPresent(all::add);
            }
            if (all.size() > 1) {
                var location =
                        Text.count(related.size(), "host")
                                + (all.size() > related.size() ? " and a backup" : "");
                var combined =
                        rescue(RecoverySource.COMBINED, location, all, Long.MAX_VALUE, lineage);
                for (var directory : related) {
                    combined = checked(combined, directory);
                }
                sources.add(combined);
                latestLogApplied = isExact(combined);
            }
        }
        sources.addAll(unusable);
        return sources;
    }

    /// Checks that the only candidate for the original cluster has not bootstrapped again. If all
    /// members have lost their data, no log shows that, but the last backup does. Without that
    /// evidence, the logs do not show that no write is lost.
    ///
    /// @param best the data of its most recent log
    private void compareBootstrapWithLastBackup(RecoverySource best)
            throws IOException, InterruptedException {
        List<Bootstrap> candidates =
                bootstraps.stream().filter(each -> !each.startedEmpty()).toList();
        if (candidates.size() != 1
                || !candidates.getFirst().equals(bootstraps.getFirst())
                || !candidates.getFirst().members().getFirst().log().fromStart()
                || !(best.point().map(Point::target).orElse(null)
                        instanceof RestoreTarget.File(Path file))) {
            return;
        }
        Optional<Boolean> continues =
                RecoverySourceSelector.attempt(
                        () -> continuesLastBackup(file), _ -> Optional.empty());
        majority &= continues.orElse(false);
        if (continues.equals(Optional.of(false))) {
            bootstraps.set(
                    0, new Bootstrap(candidates.getFirst().members(), /* startedEmpty= */ true));
        }
    }

    private Optional<Boolean> continuesLastBackup(Path file)
            throws IOException, InterruptedException {
        try (var scope = openBackups()) {
            Optional<Backup> last = scope.catalog().latest();
            // Without a key, no backup is trusted, which is not the same as having none.
            var _ = scope.requireTrust();
            if (last.isEmpty()) {
                return Optional.of(true);
            }
            return BackupComparison.continues(file, last.get().manifest());
        }
    }

    /// Returns whether a majority of the members have a complete log among the copies. The log of a
    /// removed member does not count, because no later write has needed it.
    ///
    /// @param related the copies from one cluster, with the most recent log first
    private boolean hasMajority(List<StoppedMember> related) throws IOException {
        if (related.isEmpty()) {
            return false;
        }
        Set<String> members = related.getFirst().members().keySet();
        var complete = new HashSet<String>();
        for (StoppedMember directory : related) {
            if (directory.log().complete()) {
                complete.add(Long.toHexString(directory.log().memberId()));
            }
        }
        if (members.isEmpty()) {
            // The database is too damaged to list the members.
            int expected = cluster.stored().desiredMembers().orElse(hosts);
            return 2 * complete.size() > expected;
        }
        complete.retainAll(members);
        return 2 * complete.size() > members.size();
    }

    private static boolean isExact(RecoverySource source) {
        return source.verdict().equals(Optional.of(Verdict.EXACT));
    }

    /// Returns the member ID that the host reports for a copy, or else the one in its log. Only the
    /// hosts of a managed cluster report the ID, and only intact data has it.
    private MemberId idOf(StoppedMember directory) {
        return copy(directory).id().orElse(new MemberId(directory.log().memberId()));
    }

    /// Downloads a backup as the database of one more member, so that the logs can continue it.
    private Optional<StoppedMember> newestBackup(LineageId lineage)
            throws IOException, InterruptedException {
        try (var scope = openBackups()) {

            var _ = scope.requireTrust();
            for (var found : scope.catalog().backups().reversed()) {
                if (found.lineage().equals(lineage) && found.trusted()) {
                    var directory = work.resolve("backup.db", found.manifest().raw().bytes());
                    var file = Files.createDirectories(directory.resolve("snap")).resolve("db");
                    scope.repository()
                            .reader()
                            .fetch(found.manifest(), file, TransferListener.none());
                    backup =
                            Optional.of(
                                    found.manifest()
                                                    .source()
                                                    .equals(
                                                            Manifest.Source.restored(
                                                                    found.manifest().revision()))
                                            ? StoppedMember.openRestored(directory)
                                            : StoppedMember.open(directory));
                    break;
                }
            }
            return backup;
        }
    }

    private BackupScope openBackups() throws IOException {
        return cluster.options().openBackups(repositories, cluster.handle().name());
    }

    private Copy copy(StoppedMember directory) {
        return Objects.requireNonNull(copies.get(directory));
    }

    /// Returns whether a source has every write that was acknowledged before the copies were taken.
    /// Among the complete logs of a majority, the most recent one has them all (Raft, section
    /// 5.4.1).
    boolean haveEveryWrite() {
        return majority && latestLogApplied;
    }

    private RecoverySource rescue(
            String name,
            String location,
            List<StoppedMember> directories,
            long last,
            LineageId lineage)
            throws IOException, InterruptedException {
        return attempt(
                () -> source(name, location, directories, last, lineage),
                problem -> RecoverySource.unusable(name, location, problem));
    }

    private RecoverySource source(
            String name,
            String location,
            List<StoppedMember> directories,
            long last,
            LineageId lineage)
            throws IOException, InterruptedException {
        var file = work.resolve("%s-on-%s.db".formatted(name, location), 0);
        var notes = new ArrayList<String>();
        var result = rescue(name, directories, last, file);
        if (!majority
                && result.uncommittedEntries() > 0
                && contradicted(file, result, lineage, notes)) {
            long commit =
                    directories.stream().mapToLong(each -> each.log().commit()).max().orElseThrow();
            result = rescue(name, directories, commit, file);
        }
        if (result.empty()) {
            throw new IOException(
                    "no key can be rescued."
                            + directories.getFirst().damage().stream()
                                    .map(found -> " " + found.description())
                                    .collect(Collectors.joining()));
        }
        boolean comparisonFailed = !notes.isEmpty();
        for (var directory : directories.stream().filter(copies::containsKey).toList()) {
            for (var found : directory.damage()) {
                if (result.verdict() != Verdict.EXACT
                        || found.kind() == Damage.Kind.CORRUPT_ALARM) {
                    notes.add(copy(directory).member() + ": " + found.description());
                }
            }
        }
        var point = new Point(new RestoreTarget.File(file), lineage);
        var source = RecoverySource.rescued(name, location, result, point, notes);
        Optional<Problem> doubt = doubtAboutLastWrites(result, comparisonFailed, backedUp);
        if (doubt.isPresent()) {
            return source.withProblem(doubt.get().text());
        }
        return directories.stream().anyMatch(StoppedMember::declaredCorrupt)
                ? source.withProblem("has a CORRUPT alarm; used only with recover-quorum --from")
                : source;
    }

    /// Returns a problem if the backups may have other writes at the revisions of uncommitted
    /// requests.
    ///
    /// @param backedUp the last revision in the backups, or 0
    static Optional<Problem> doubtAboutLastWrites(
            RescueResult result, boolean comparisonFailed, long backedUp) {
        long committed = result.revision() - result.uncommittedEntries();
        if (comparisonFailed && backedUp > committed) {
            return Optional.of(
                    new Problem(
                            "its last writes cannot be compared with the backups; pass"
                                + " --recovery-kit or --identity, or use recover-quorum --from"));
        }
        return Optional.empty();
    }

    private RescueResult rescue(String name, List<StoppedMember> directories, long last, Path file)
            throws IOException, InterruptedException {
        var minor = directories.getFirst().version().orElse(cluster.version().line());
        var data = EtcdVersion.ofLine(minor);
        var version = cluster.version().canStartOnDataFrom(data) ? cluster.version() : data;
        try (var _ = cluster.progress().task("Reading the data of " + name)) {
            return Rescue.run(
                    directories,
                    new Rescue.Options(
                            minor,
                            () -> binaries.of(cluster.handle(), version, cluster.progress()),
                            false,
                            last,
                            work),
                    file);
        }
    }

    /// Returns whether the backups differ from the rescued revisions that may be uncommitted. Each
    /// request creates at most one revision, so the uncommitted ones are among the last.
    private boolean contradicted(
            Path file, RescueResult result, LineageId lineage, List<String> notes)
            throws IOException, InterruptedException {
        try (var scope = openBackups()) {
            return new BackupComparison(
                            file, lineage, result.revision() - result.uncommittedEntries())
                    .differs(scope.catalog(), scope.log(), scope.scratch());
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            notes.add(
                    "The last %s may never have been committed, and cannot be compared with the backups: %s."
                            .formatted(
                                    Text.count(result.uncommittedEntries(), "request"),
                                    Errors.toOperatorException(failed).problem()));
            return false;
        }
    }

    /// Deletes the copies.
    @Override
    public void close() throws IOException {
        for (var directory : Stream.concat(copies.keySet().stream(), backup.stream()).toList()) {
            directory.close();
            DurableFiles.deleteTree(directory.path());
        }
    }
}
