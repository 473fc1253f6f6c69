package dev.quorate.backup.status;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// What the store had of a cluster when it was last asked, on the manager's own disk: for those who
/// must not wait for a store. The store alone says what there is.
///
/// @param at when it was asked
/// @param newest the newest snapshot that can be chosen without asking anybody
/// @param window the newest range of revisions that can be brought back
/// @param proven how new what is proven to each level is, lowest first
/// @param storedBytes that snapshots and archive take; empty where an older program wrote it
/// @param restoreMillis how long it would take to bring the newest revision back, by what restores
///   took here before; empty when none was like it
/// @param loose whether no snapshot that can be chosen unasked leads to the newest archived
///   changes; empty where an older program wrote it
/// @param store the identity of its address; empty where an older program wrote it
public record RepositorySummary(
        int format,
        Instant at,
        Optional<Newest> newest,
        Optional<Window> window,
        List<Proven> proven,
        Optional<Long> storedBytes,
        Optional<Long> restoreMillis,
        Optional<Boolean> loose,
        Optional<String> store) {
    private static final int FORMAT = 1;

    public RepositorySummary {
        // An older program wrote none.
        proven = proven == null ? List.of() : List.copyOf(proven);
    }

    /// What is proven to a level or beyond.
    ///
    /// @param takenAt of the newest of these snapshots
    /// @param verifiedAt when the last of them was proven
    public record Proven(String level, Instant takenAt, Instant verifiedAt) {}

    /// @param level how much is proven of it
    /// @param verifiedAt when that was proven
    public record Newest(
            String id, long revision, Instant takenAt, String level, Instant verifiedAt) {}

    /// Revisions that cannot be brought back, though older ones can.
    public record Hole(long firstRevision, long lastRevision, List<String> reasons) {
        public Hole {
            reasons = List.copyOf(reasons);
        }

        /// Whether nobody needs those revisions any more, whatever else they are missing for.
        public boolean intended() {
            return reasons.contains(Gap.RETENTION);
        }
    }

    /// @param start when its oldest snapshot was taken
    /// @param end when its last revision had been received
    /// @param gaps the holes of its lineage
    public record Window(
            Instant start, Instant end, long firstRevision, long lastRevision, List<Hole> gaps) {
        public Window {
            gaps = List.copyOf(gaps);
        }

        /// How many revisions are missing that somebody may need.
        public long missingRevisions() {
            return gaps.stream()
                    .filter(gap -> !gap.intended())
                    .mapToLong(gap -> gap.lastRevision() - gap.firstRevision() + 1)
                    .sum();
        }
    }

    /// @param restore how long one of the newest revision would take, if that is known
    /// @param store the identity of its address
    public static RepositorySummary of(
            Catalog catalogue,
            LogCatalog log,
            VerifyingKey trusted,
            Optional<Duration> restore,
            Instant now,
            String store) {
        var restorable = RecoveryWindow.of(catalogue, log, trusted);
        var newest =
                catalogue.backups().stream()
                        .filter(backup -> backup.choosable(trusted))
                        .max(newestAt(now, backup -> backup.manifest().takenAt()));
        return new RepositorySummary(
                FORMAT,
                now,
                newest.map(RepositorySummary::newest),
                restorable.newest().stream()
                        .findFirst()
                        .flatMap(range -> window(range, restorable, catalogue)),
                proven(catalogue, trusted),
                Optional.of(storedBytes(catalogue, log, trusted)),
                restore.map(Duration::toMillis),
                Optional.of(loose(log, restorable)),
                Optional.of(store));
    }

    /// What was taken by a clock that ran ahead comes before what was taken since it is right
    /// again.
    ///
    /// @param time when one was taken
    public static <T> Comparator<T> newestAt(Instant now, Function<T, Instant> time) {
        return Comparator.<T, Boolean>comparing(one -> !time.apply(one).isAfter(now))
                .thenComparing(time);
    }

    /// Whether it tells what has become of a backup.
    public boolean answersFor(LatestBackup backup) {
        return store.isPresent() && store.equals(backup.store()) && at.isAfter(backup.storedAt());
    }

    private static boolean loose(LogCatalog log, RecoveryWindow restorable) {
        return log.newest()
                .filter(last -> restorable.find(last.lineage(), last.last()).isEmpty())
                .isPresent();
    }

    /// What others put there says of its size what they like.
    private static long storedBytes(Catalog catalogue, LogCatalog log, VerifyingKey trusted) {
        return catalogue.backups().stream()
                        .filter(backup -> backup.signing().by(trusted))
                        .mapToLong(backup -> backup.manifest().stored().bytes())
                        .sum()
                + log.segments().stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }

    private static List<Proven> proven(Catalog catalogue, VerifyingKey trusted) {
        var proven = new ArrayList<Proven>();
        for (var level : VerificationLevel.values()) {
            var backups =
                    catalogue.backups().stream()
                            .filter(backup ->
                                    level.verified()
                                            && backup.choosable(trusted)
                                            && backup.level().atLeast(level))
                            .toList();
            if (!backups.isEmpty()) {
                proven.add(
                        new Proven(
                                level.text(),
                                newest(backups, backup -> backup.manifest().takenAt()),
                                newest(backups, backup -> backup.provenAt(level))));
            }
        }
        return proven;
    }

    private static Instant newest(List<Backup> backups, Function<Backup, Instant> moment) {
        return backups.stream().map(moment).max(Comparator.naturalOrder()).orElseThrow();
    }

    private static Newest newest(Backup backup) {
        var manifest = backup.manifest();
        return new Newest(
                manifest.id().toString(),
                manifest.revision(),
                manifest.takenAt(),
                backup.level().text(),
                backup.provenAt(backup.level()));
    }

    private static Optional<Window> window(
            Range range, RecoveryWindow restorable, Catalog catalogue) {
        long oldest = range.bases().getFirst();
        return catalogue.backups().stream()
                .filter(backup ->
                        backup.lineage().equals(range.lineage())
                                && backup.manifest().revision() == oldest)
                .map(backup -> backup.manifest().takenAt())
                .min(Comparator.naturalOrder())
                .map(start ->
                        new Window(
                                start,
                                range.until(),
                                range.first(),
                                range.last(),
                                restorable.holes().stream()
                                        .filter(hole -> hole.lineage().equals(range.lineage()))
                                        .map(hole ->
                                                new Hole(hole.first(), hole.last(), hole.reasons()))
                                        .toList()));
    }

    public void write(FileClusterState home) throws IOException {

        file(home).createDirectory().write(this);
    }

    /// Empty when nobody asked yet, or what was answered cannot be read.
    public static Optional<RepositorySummary> read(FileClusterState home) throws IOException {
        return file(home).readIfValid();
    }

    private static RecordFile<RepositorySummary> file(FileClusterState home) {
        return new RecordFile<>(
                home.directory().resolve("records").resolve("store.json"), RepositorySummary.class);
    }
}
