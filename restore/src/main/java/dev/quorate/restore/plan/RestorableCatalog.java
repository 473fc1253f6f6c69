package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.VerifyingKey;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// What a store keeps of one cluster, and whose word is believed about it.
///
/// @param log empty where no key is believed
/// @param trusted whose signatures count; empty when nobody vouches for any
/// @param highest how far this manager knows that the store had come
/// @param waiting segments of the archive that this manager has and the store has not
public record RestorableCatalog(
        Catalog backups,
        LogCatalog log,
        Optional<VerifyingKey> trusted,
        HighWatermark highest,
        int waiting) {
    /// Those of a store of which nothing is known but what it says itself.
    public RestorableCatalog(Catalog backups, LogCatalog log, Optional<VerifyingKey> trusted) {
        this(backups, log, trusted, HighWatermark.NONE, 0);
    }

    /// The same with another log.
    public RestorableCatalog over(LogCatalog other) {
        return new RestorableCatalog(backups, other, trusted, highest, waiting);
    }

    /// The same without one of the backups.
    public RestorableCatalog without(Backup backup) {
        return new RestorableCatalog(backups.without(backup), log, trusted, highest, waiting);
    }

    /// By whom a backup must be signed, and what it must be, to be chosen unasked.
    public boolean usable(Backup backup) {
        return trusted.isPresent() && backup.choosable(trusted.get());
    }

    public boolean signedByTrusted(Backup backup) {
        return backup.signing() instanceof SignatureStatus.Signed(var signer)
                && trusted.filter(signer::equals).isPresent();
    }

    public List<Backup> usable() {
        return backups.backups().stream().filter(this::usable).toList();
    }

    /// The usable backups of one lineage, by revision.
    public List<Backup> usable(LineageId lineage) {
        return usable().stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .sorted(Comparator.comparingLong(backup -> backup.manifest().revision()))
                .toList();
    }

    /// The segments of one lineage, by revision.
    public List<Entry> segments(LineageId lineage) {
        return log.segments().stream().filter(entry -> entry.lineage().equals(lineage)).toList();
    }

    public RecoveryWindow window() {
        return trusted.map(key -> RecoveryWindow.of(backups, log, key))
                .orElse(new RecoveryWindow(List.of(), List.of()));
    }

    /// The lineages of which anything can be brought back, the one that was written last first.
    public List<LineageId> lineages() {
        return window().newest().stream().map(Range::lineage).toList();
    }

    /// @param last its highest revision
    /// @param until when that was known to be there
    record Written(LineageId lineage, long last, Instant until) {}

    /// All lineages, also those of which nothing is brought back unasked, since it is damaged or
    /// suspect. The one that was written last comes first.
    List<Written> written() {
        return Stream.concat(
                        backups.backups().stream()
                                .filter(this::signedByTrusted)
                                .map(backup ->
                                        new Written(
                                                backup.lineage(),
                                                backup.manifest().revision(),
                                                backup.manifest().takenAt())),
                        log.segments().stream()
                                .map(entry ->
                                        new Written(
                                                entry.lineage(),
                                                entry.last(),
                                                entry.segment().notAfter())))
                .collect(
                        Collectors.toMap(
                                Written::lineage,
                                written -> written,
                                BinaryOperator.maxBy(
                                        Comparator.comparingLong(Written::last)
                                                .thenComparing(Written::until))))
                .values()
                .stream()
                .sorted(Comparator.comparing(Written::until).reversed())
                .toList();
    }

    /// Whether a lineage is the one that the cluster was in when anything was last written.
    boolean isCurrent(LineageId lineage) {
        return written().stream()
                .findFirst()
                .filter(last -> last.lineage().equals(lineage))
                .isPresent();
    }

    /// The highest revision of any lineage that anything here tells of, 0 for none.
    public long highestRevision() {
        return LongStream.concat(
                        backups.backups().stream()
                                .filter(this::signedByTrusted)
                                .mapToLong(backup -> backup.manifest().revision()),
                        log.segments().stream().mapToLong(Entry::last))
                .max()
                .orElse(0);
    }

    /// The last backup that this manager took, if the store does not have it.
    Optional<BackupId> missingBackup() {
        return highest.backup()
                .filter(id ->
                        backups.backups().stream()
                                .noneMatch(backup ->
                                        backup.id().equals(id) && signedByTrusted(backup)));
    }

    /// How far this manager had brought the archive, if the store does not have it so far.
    Optional<HighWatermark.Archived> missingChanges() {
        return highest.archived().filter(mark -> log.reached(mark.lineage()) < mark.revision());
    }

    /// The range whose last revision is the newest moment of all lineages.
    Optional<Range> newestRange() {
        return window().newest().stream().findFirst();
    }

    /// The way to the newest moment; empty when nothing is kept.
    public Optional<RestoreChain> newest() {
        return newestRange().flatMap(range -> route(range.lineage(), range.last()));
    }

    /// The best way to a revision: from a snapshot with the last change of users and roles, which
    /// no log has; of those from the one that most is proven of; of those that are equal in that,
    /// from the nearest below. Only where none below leads there, it is cut out of a later one
    /// whose history reaches back so far.
    public Optional<RestoreChain> route(LineageId lineage, long revision) {
        var bases = usable(lineage);
        return bases.stream()
                .filter(base -> base.manifest().revision() <= revision)
                .flatMap(base -> from(base, revision).stream())
                .max(
                        Comparator.comparingLong((RestoreChain route) ->
                                        route.base().manifest().auth().revision())
                                .thenComparing(route -> proven(route.base()))
                                .thenComparingLong(route -> route.base().manifest().revision())
                                .thenComparing(route -> route.base().id()))
                .or(() ->
                        bases.stream()
                                .filter(base -> holds(base, revision))
                                .max(
                                        Comparator.comparing(RestorableCatalog::proven)
                                                .thenComparingLong(
                                                        base -> -base.manifest().revision()))
                                .map(base -> new RestoreChain(base, revision, List.of())));
    }

    /// That a drill was made of one says no more of its content, and would make every way as long
    /// as the last drill is ago.
    private static VerificationLevel proven(Backup base) {
        return base.level().atLeast(VerificationLevel.HASHKV)
                ? VerificationLevel.HASHKV
                : base.level();
    }

    /// Whether a later snapshot was not yet compacted beyond a revision.
    private static boolean holds(Backup base, long revision) {
        var manifest = base.manifest();
        return revision < manifest.revision()
                && revision >= Math.max(1, manifest.compactRevision());
    }

    /// The way from one snapshot to a revision at or above its own.
    public Optional<RestoreChain> from(Backup base, long revision) {
        long from = base.manifest().revision();
        if (from == revision) {
            return Optional.of(new RestoreChain(base, revision, List.of()));
        }
        return runs(base.lineage())
                .filter(run -> run.continues(from) && run.last() >= revision)
                .findFirst()
                .map(run ->
                        new RestoreChain(
                                base,
                                revision,
                                run.segments().stream()
                                        .filter(at -> at.last() > from && at.first() <= revision)
                                        .toList()));
    }

    private Stream<Run> runs(LineageId lineage) {
        return log.runs().stream().filter(run -> run.lineage().equals(lineage));
    }

    /// The changes after a revision that are archived and follow it without a hole.
    public List<Entry> following(LineageId lineage, long revision) {
        return runs(lineage)
                .filter(run -> run.continues(revision))
                .max(Comparator.comparingLong(Run::last))
                .map(run ->
                        run.segments().stream().filter(entry -> entry.last() > revision).toList())
                .orElse(List.of());
    }
}
