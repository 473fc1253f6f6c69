package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ArchiveEvidence;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.verify.HighWatermark;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Finds the chains of backups and segments that restore the points of one history.
///
/// @param highest the newest backup and revision that this manager has uploaded
/// @param pendingSegments the number of local segments that are not uploaded yet
public record RestorableCatalog(StoredHistory history, HighWatermark highest, int pendingSegments) {
    /// Creates a catalog without any local knowledge of the backup store.
    public RestorableCatalog(StoredHistory history) {
        this(history, HighWatermark.NONE, 0);
    }

    public Catalog backups() {
        return history.backups();
    }

    public LogCatalog log() {
        return history.log();
    }

    private RestorableCatalog with(Catalog backups, LogCatalog log) {
        return new RestorableCatalog(
                new StoredHistory(backups, log, history.lineages()), highest, pendingSegments);
    }

    /// Returns a copy with another archive catalog.
    public RestorableCatalog withLog(LogCatalog other) {
        return with(backups(), other);
    }

    /// Returns a copy without the given backup.
    public RestorableCatalog without(Backup backup) {
        return with(backups().without(backup), log());
    }

    /// Returns a copy with only the backups that have the users and roles of the given one.
    public RestorableCatalog withUsersOf(Backup base) {
        List<Backup> same =
                backups().backups().stream()
                        .filter(other -> other.manifest().auth().equals(base.manifest().auth()))
                        .toList();
        return with(backups().keeping(same), log());
    }

    /// Returns the objects that this catalog lacks because the store did not return them.
    UnreadObjects unread() {
        return backups().unread().and(log().unread());
    }

    /// Returns whether the backup is part of the cluster's own history, which an imported file is
    /// not.
    boolean takenByTrusted(Backup backup) {
        return backup.trusted() && !backup.lineage().imported();
    }

    public List<Backup> usable() {
        return backups().backups().stream().filter(Backup::selectable).toList();
    }

    /// Returns the usable backups of a lineage, ordered by revision.
    public List<Backup> usable(LineageId lineage) {
        return bases(lineage).stream().filter(Backup::selectable).toList();
    }

    /// Returns the backups of a lineage from which a named revision or time may start, ordered by
    /// revision; see [Backup#canBeBase].
    List<Backup> bases(LineageId lineage) {
        return backups().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage) && backup.canBeBase())
                .sorted(Comparator.comparingLong(backup -> backup.manifest().revision()))
                .toList();
    }

    /// Returns the segments of a lineage, ordered by revision.
    public List<Entry> segments(LineageId lineage) {
        return log().segments(lineage);
    }

    public RecoveryWindow window() {
        return RecoveryWindow.of(backups(), log());
    }

    /// Returns the revisions that need no suspect backup.
    RecoveryWindow selectableWindow() {
        return RecoveryWindow.ofSelectable(backups(), log());
    }

    /// Leaves out the lineages of a cluster that has lost its history, unless there are no others;
    /// see [Catalog#isLost]. Only a target that names such a lineage or its backup restores it.
    List<LineageId> withoutLost(List<LineageId> lineages) {
        List<LineageId> real = lineages.stream().filter(lineage -> !isLost(lineage)).toList();
        return real.isEmpty() ? lineages : real;
    }

    boolean isLost(LineageId lineage) {
        return backups().isLost(lineage);
    }

    /// Returns the restorable lineages, most recent first.
    public List<LineageId> lineages() {
        return window().newest().stream().map(Range::lineage).toList();
    }

    /// @param last the highest revision of the lineage
    /// @param until the time by which that revision existed
    record LineageEnd(LineageId lineage, long last, Instant until) {}

    /// Returns all lineages, most recent first, including those with only corrupt or suspect
    /// backups.
    List<LineageEnd> lineageEnds() {
        return Stream.concat(
                        backups().backups().stream()
                                .filter(this::takenByTrusted)
                                .map(backup ->
                                        new LineageEnd(
                                                backup.lineage(),
                                                backup.manifest().revision(),
                                                backup.manifest().takenAt())),
                        log().segments().stream()
                                .map(entry ->
                                        new LineageEnd(
                                                entry.lineage(),
                                                entry.last(),
                                                entry.segment().notAfter())))
                .collect(
                        Collectors.toMap(
                                LineageEnd::lineage,
                                lineageEnds -> lineageEnds,
                                BinaryOperator.maxBy(
                                        Comparator.comparingLong(LineageEnd::last)
                                                .thenComparing(LineageEnd::until))))
                .values()
                .stream()
                .sorted(Comparator.comparing(LineageEnd::until).reversed())
                .toList();
    }

    /// Returns whether the lineage is the most recently written one.
    boolean isCurrent(LineageId lineage) {
        return lineageEnds().stream()
                .findFirst()
                .filter(last -> last.lineage().equals(lineage))
                .isPresent();
    }

    /// Returns the highest known revision of any lineage, or 0.
    public long highestRevision() {
        return LongStream.concat(
                        backups().backups().stream()
                                .filter(Backup::trusted)
                                .mapToLong(backup -> backup.manifest().revision()),
                        log().segments().stream().mapToLong(Entry::last))
                .max()
                .orElse(0);
    }

    /// Returns the last backup taken by this manager if it is missing from the backup store.
    Optional<BackupId> missingBackup() {
        return highest.backup()
                .filter(id -> !backups().unread().backups().contains(id))
                .filter(id ->
                        backups().backups().stream()
                                .noneMatch(backup -> backup.id().equals(id) && backup.trusted()));
    }

    /// Returns the last revision archived by this manager if it is missing from the backup store.
    Optional<HighWatermark.Archived> missingChanges() {
        return highest.archived()
                .filter(mark -> !log().unread().hasRevision(mark.lineage(), mark.revision()))
                .filter(mark -> log().lastRevision(mark.lineage()) < mark.revision());
    }

    /// Returns the range that ends at the latest point that needs no suspect backup.
    Optional<Range> newestRange() {
        return window().latest();
    }

    /// Returns the chain to the newest point if that is after [#newestRange], and its snapshot is
    /// suspect only for its key count.
    Optional<RestoreChain> afterKeyLoss() {
        return withoutLost(lineages()).stream()
                .findFirst()
                .map(this::lastRange)
                .filter(range -> newestRange().filter(range::endsLike).isEmpty())
                .flatMap(range -> chain(range.lineage(), range.last()))
                .filter(chain -> chain.base().suspect() && !chain.base().lostHistory());
    }

    /// @param lineage one of the [#lineages]
    Range lastRange(LineageId lineage) {
        return window().newest().stream()
                .filter(range -> range.lineage().equals(lineage))
                .findFirst()
                .orElseThrow();
    }

    /// Returns the last range of each lineage that has replaced [#newestRange], possibly on
    /// purpose, most recent first; see [Catalog#undecided].
    List<Range> undecided() {
        List<LineageId> undecided = backups().undecided();
        return window().newest().stream()
                .filter(range -> undecided.contains(range.lineage()))
                .toList();
    }

    /// Returns the chain to the latest restorable point, if any.
    public Optional<RestoreChain> newest() {
        return newestRange().flatMap(range -> chain(range.lineage(), range.last()));
    }

    /// Returns the best chain to the last moment of a revision.
    public Optional<RestoreChain> chain(LineageId lineage, long revision) {
        return chain(lineage, revision, Instant.MAX);
    }

    /// Returns the best chain to a revision as it was at a time. Users and roles can change within
    /// a revision, and only snapshots have them.
    ///
    /// It prefers a snapshot that was taken by then: the one with the latest users and roles, then
    /// one that is not suspect, then the highest verification level, then the nearest revision.
    /// Otherwise, it takes the later snapshot with the earliest users and roles, and truncates it.
    Optional<RestoreChain> chain(LineageId lineage, long revision, Instant time) {
        if (log().mismatchAllowed()) {
            return withLog(log().withMismatchAllowed(false))
                    .bestChain(lineage, revision, time)
                    .or(() -> bestChain(lineage, revision, time));
        }
        return bestChain(lineage, revision, time);
    }

    private Optional<RestoreChain> bestChain(LineageId lineage, long revision, Instant time) {
        List<Backup> bases =
                bases(lineage).stream().filter(base -> reaches(base, revision)).toList();
        if (bases.stream().anyMatch(base -> !base.lostHistory())) {
            bases = bases.stream().filter(base -> !base.lostHistory()).toList();
        }
        Comparator<Backup> users =
                Comparator.comparing(base -> base.manifest().auth(), UserEvidence.ORDER);
        Comparator<Backup> quality =
                Comparator.comparing((Backup base) -> !base.suspect())
                        .thenComparing(RestorableCatalog::rank)
                        .thenComparingLong(base -> -Math.abs(base.manifest().revision() - revision))
                        .thenComparing(Backup::id);
        Optional<Backup> best =
                bases.stream()
                        .filter(base -> !RestoreChain.startsAfter(base.manifest(), revision, time))
                        .max(users.thenComparing(quality));
        if (best.isEmpty()) {
            best = bases.stream().max(users.reversed().thenComparing(quality));
        }
        return best.flatMap(base -> anyChain(base, revision));
    }

    private boolean reaches(Backup base, long revision) {
        if (base.manifest().revision() < revision) {
            return runTo(revision, base).isPresent();
        }
        return base.manifest().revision() == revision || hasInHistory(base, revision);
    }

    private Optional<RestoreChain> anyChain(Backup base, long revision) {
        if (hasInHistory(base, revision)) {
            return Optional.of(new RestoreChain(base, revision, List.of()));
        }
        return from(base, revision);
    }

    /// Ranks `restored` as `hashkv`. A drill says no more about the contents, and ranking it higher
    /// would replay everything since the last drill.
    private static VerificationLevel rank(Backup base) {
        return base.level().atLeast(VerificationLevel.HASHKV)
                ? VerificationLevel.HASHKV
                : base.level();
    }

    /// Returns whether a later snapshot still contains the revision in its history.
    private static boolean hasInHistory(Backup base, long revision) {
        var manifest = base.manifest();
        return revision < manifest.revision()
                && revision >= Math.max(1, manifest.compactRevision());
    }

    /// Returns the chain from a snapshot to a revision at or after the snapshot's own.
    public Optional<RestoreChain> from(Backup base, long revision) {
        long from = base.manifest().revision();
        if (from == revision) {
            return Optional.of(new RestoreChain(base, revision, List.of()));
        }
        return runTo(revision, base)
                .map(run -> new RestoreChain(base, revision, run.between(from, revision)));
    }

    private Optional<Run> runTo(long revision, Backup base) {
        return runs(base.lineage())
                .filter(run -> run.continues(base.manifest().revision()))
                .filter(run -> log().reach(base.manifest(), run) >= revision)
                .findFirst();
    }

    /// Returns the last revision of a chain that a snapshot has confirmed.
    public long confirmedRevision(RestoreChain chain) {
        var base = chain.base().manifest();
        if (chain.segments().isEmpty()) {
            return chain.revision();
        }
        var evidence = ArchiveEvidence.of(backups(), log());
        long confirmed =
                runs(chain.lineage())
                        .filter(run -> run.segments().contains(chain.segments().getLast()))
                        .mapToLong(run -> evidence.confirmedRevision(base, run))
                        .max()
                        .orElse(base.revision());
        return Math.min(confirmed, chain.revision());
    }

    private Stream<Run> runs(LineageId lineage) {
        return log().runs().stream().filter(run -> run.lineage().equals(lineage));
    }

    /// Returns the segments that follow a revision without a gap.
    public List<Entry> following(LineageId lineage, long revision) {
        return runs(lineage)
                .filter(run -> run.continues(revision))
                .max(Comparator.comparingLong(Run::last))
                .map(run -> run.between(revision, run.last()))
                .orElse(List.of());
    }
}
