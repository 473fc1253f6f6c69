package dev.quorate.backup.history;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.PruneSummaries;
import dev.quorate.backup.catalog.PruneSummary;
import dev.quorate.backup.catalog.PruneSummary.Entry;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.PeriodReport.Counts;
import dev.quorate.backup.history.PeriodReport.Day;
import dev.quorate.backup.history.PeriodReport.DayStatus;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/// Builds one [PeriodReport] from the stored backups and the records that outlive them. Retention
/// deletes neither drill records nor the records of lost revisions, and each [PruneSummary] lists
/// the backups that it deletes.
public final class PeriodReader {
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final VerifyingKey trusted;
    private final Period period;
    private final NavigableMap<BackupId, Entry> backups = new TreeMap<>();

    /// The times for which [#backups] lacks none.
    private final RangeSet<Instant> complete = TreeRangeSet.create();

    private final AtomicLong ignored = new AtomicLong();

    /// The UTC days from `first` to `last`, inclusive.
    ///
    /// @param now the time of the report
    public record Period(LocalDate first, LocalDate last, Instant now) {
        Instant start() {
            return startOf(first);
        }

        Instant end() {
            return startOf(last.plusDays(1));
        }

        boolean contains(Instant time) {
            return !time.isBefore(start()) && time.isBefore(end());
        }
    }

    public PeriodReader(BackupStore store, String cluster, VerifyingKey trusted, Period period) {
        this.store = store;
        this.layout = new RepositoryLayout(cluster);
        this.trusted = trusted;
        this.period = period;
    }

    /// @param history all branches. It is read before the summaries, so that a concurrent prune
    ///   hides no backup.
    /// @param lost the revisions whose objects are missing without a record
    /// @param address names the store in the report
    public PeriodReport read(StoredHistory history, List<MissingRange> lost, String address)
            throws IOException {
        Catalog catalog = history.backups();
        List<PruneSummary> summaries = readSummaries();
        for (PruneSummary summary : summaries) {
            summary.entries().forEach(entry -> backups.put(entry.id(), entry));
            addComplete(summary.completeFrom(), summary.completeUntil());
        }
        addStored(history);
        ignored.addAndGet(history.unread().count() + catalog.unreadable().size());
        ignored.addAndGet(history.log().unusable().size());
        ignored.addAndGet(catalog.backups().stream().filter(backup -> !backup.trusted()).count());

        List<Day> days =
                period.first().datesUntil(period.last().plusDays(1)).map(this::day).toList();
        List<PeriodReport.Drill> drills = readDrills();
        return new PeriodReport(
                layout.cluster(),
                address,
                trusted.fingerprint(),
                days.stream().map(Day::backups).reduce(Counts.NONE, Counts::plus),
                days,
                losses(history, lost),
                drills,
                prunes(summaries),
                ignored.get());
    }

    /// Nothing is known about the time after the newest backup: the store may be an old copy, or
    /// the cluster may have moved to another.
    private void addStored(StoredHistory history) throws IOException {
        Catalog catalog = history.backups();
        List<Backup> taken = PruneSummaries.taken(catalog);
        taken.forEach(backup -> backups.put(backup.id(), Entry.of(backup, catalog)));
        new PruneSummaries(store, layout)
                .completeFrom(catalog, history.log().gaps(), trusted)
                .ifPresent(from -> addComplete(from, taken.getLast().id().takenAt()));
    }

    private void addComplete(Instant from, Instant until) {
        if (from.isBefore(until)) {
            complete.add(Range.closed(from, until));
        }
    }

    private Day day(LocalDate date) {
        Instant start = startOf(date);
        Instant end = startOf(date.plusDays(1));
        Collection<Entry> taken =
                backups.subMap(new BackupId(start, 0), new BackupId(end, 0)).values();
        var counts =
                new Counts(
                        taken.size(),
                        count(taken, Entry::encrypted),
                        count(taken, entry -> entry.level().atLeast(VerificationLevel.STRUCTURE)),
                        count(taken, entry -> entry.level().atLeast(VerificationLevel.HASHKV)),
                        count(taken, entry -> !entry.level().verified()),
                        count(taken, Entry::suspect));
        return new Day(date, status(taken, start, end), counts);
    }

    private DayStatus status(Collection<Entry> taken, Instant start, Instant end) {
        if (taken.stream().anyMatch(entry -> entry.level().verified() && !entry.suspect())) {
            return DayStatus.BACKED_UP;
        }
        if (!taken.isEmpty()) {
            return DayStatus.DOUBTFUL;
        }
        if (end.isAfter(period.now())) {
            return DayStatus.IN_PROGRESS;
        }
        if (complete.encloses(Range.closedOpen(start, end))) {
            return DayStatus.NO_BACKUP;
        }
        return DayStatus.UNKNOWN;
    }

    private static long count(Collection<Entry> entries, Predicate<Entry> test) {
        return entries.stream().filter(test).count();
    }

    private static Instant startOf(LocalDate date) {
        return date.atStartOfDay(ZoneOffset.UTC).toInstant();
    }

    private List<PeriodReport.Loss> losses(StoredHistory history, List<MissingRange> lost) {
        var gaps = new LinkedHashSet<>(history.log().gaps());
        gaps.addAll(history.openGaps(period.now()));
        for (MissingRange range : lost) {
            if (gaps.stream().noneMatch(gap -> covers(gap, range))) {
                String reason = String.join("; ", range.reasons());
                gaps.add(
                        Gap.ofLoss(
                                range.lineage(),
                                range.first(),
                                range.last(),
                                reason,
                                period.now()));
            }
        }
        return gaps.stream()
                .filter(gap -> !gap.intended() && mayBeInPeriod(gap))
                .sorted(Comparator.comparing(Gap::recordedAt))
                .map(gap ->
                        new PeriodReport.Loss(
                                gap.lineage(),
                                gap.first(),
                                gap.last(),
                                gap.reason(),
                                gap.recordedAt(),
                                gap.accepted()))
                .toList();
    }

    private static boolean covers(Gap gap, MissingRange range) {
        return gap.lineage().equals(range.lineage())
                && gap.first() <= range.first()
                && gap.last() >= range.last();
    }

    /// A gap has no time of its own, and may be detected much later. It is known to follow the
    /// period only if a later backup of its lineage does not reach it.
    private boolean mayBeInPeriod(Gap gap) {
        return !gap.recordedAt().isBefore(period.start())
                && backups.tailMap(new BackupId(period.end(), 0)).values().stream()
                        .filter(later -> later.lineage().equals(gap.lineage()))
                        .noneMatch(later -> later.id().revision() < gap.first());
    }

    private List<PeriodReport.Prune> prunes(List<PruneSummary> summaries) {
        return summaries.stream()
                .filter(summary -> period.contains(summary.at()))
                .map(summary ->
                        new PeriodReport.Prune(
                                summary.at(),
                                summary.store(),
                                summary.removedBackups(),
                                summary.removedSegments()))
                .toList();
    }

    /// Returns the summaries since the start of the period, oldest first. Earlier ones cannot list
    /// its backups.
    private List<PruneSummary> readSummaries() throws IOException {
        String first = layout.summaries() + BackupId.stamp(period.start());
        return records(
                layout.summaries(),
                key -> key.text().compareTo(first) >= 0,
                PruneSummary.class,
                (summary, key) ->
                        summary.cluster().equals(layout.cluster())
                                && layout.summary(summary).equals(key));
    }

    private List<PeriodReport.Drill> readDrills() throws IOException {
        var times = Range.closedOpen(BackupId.stamp(period.start()), BackupId.stamp(period.end()));
        return records(
                        layout.verifications(),
                        key -> layout.drillTime(key).filter(times).isPresent(),
                        DrillRecord.class,
                        (drill, key) -> layout.drill(drill).equals(key))
                .stream()
                .sorted(Comparator.comparing(DrillRecord::at))
                .map(PeriodReader::drill)
                .toList();
    }

    private static PeriodReport.Drill drill(DrillRecord drill) {
        return new PeriodReport.Drill(
                drill.at(),
                drill.revision(),
                drill.passed(),
                drill.passed() ? Optional.of(drill.phases().total()) : Optional.empty());
    }

    /// Returns the trusted records that have their proper names, and counts the others.
    private <T extends Record> List<T> records(
            String folder,
            Predicate<ObjectKey> wanted,
            Class<T> type,
            BiPredicate<T, ObjectKey> hasName)
            throws IOException {
        var records = new ArrayList<T>();
        try (var objects = layout.list(store, folder)) {
            ConcurrentReads.forEach(
                    objects.map(StoredObject::key).filter(wanted),
                    key -> record(key, type, hasName),
                    found -> found.ifPresent(records::add));
        }
        return records;
    }

    private <T extends Record> Optional<T> record(
            ObjectKey key, Class<T> type, BiPredicate<T, ObjectKey> hasName) throws IOException {
        try {
            T record = SignedJson.readTrusted(store, key, trusted).as(type);
            if (hasName.test(record, key)) {
                return Optional.of(record);
            }
        } catch (DocumentException | UnreadableException | NoSuchFileException _) {
            // It is counted below.
        }
        ignored.incrementAndGet();
        return Optional.empty();
    }
}
