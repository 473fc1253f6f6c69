package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The weakest rules of [ContinuityRules]: the signs in its revision and key count that a snapshot
/// comes from a cluster that lost data. A suspect snapshot is stored, but never displaces earlier
/// backups.
public final class DataLossHeuristics {
    /// After this long, a lower key count is accepted as normal, because a real loss would have
    /// been noticed.
    private static final Duration SUSPICION_PERIOD = Duration.ofDays(7);

    private DataLossHeuristics() {}

    /// The statistics of a snapshot file.
    ///
    /// @param keys those without a lease, because the others are meant to expire, as Kubernetes
    ///   events are; empty for a backup of 0.1.0
    public record SnapshotStats(Instant takenAt, long revision, Optional<Long> keys) {
        public SnapshotStats(Instant takenAt, long revision, long keys) {
            this(takenAt, revision, Optional.of(keys));
        }

        public static SnapshotStats of(Manifest manifest) {
            return new SnapshotStats(
                    manifest.takenAt(),
                    manifest.revision(),
                    manifest.keyspace().keysWithoutLease());
        }

        /// Returns false if either count is unknown.
        public boolean lostHalfOf(SnapshotStats before) {
            return keys.isPresent()
                    && before.keys.isPresent()
                    && keys.get() < before.keys.get() / 2;
        }
    }

    /// @param earlier all backups of the same lineage
    /// @param archived the last revision of the lineage archived before the snapshot started, or 0
    static List<Suspicion> of(SnapshotStats taken, Collection<Backup> earlier, long archived) {
        var suspicions = new ArrayList<Suspicion>();
        if (taken.revision() < archived) {
            suspicions.add(
                    new Suspicion(
                            Suspicion.Cause.ROLLBACK,
                            "the revision dropped from %d (archived) to %d"
                                    .formatted(archived, taken.revision())));
        }
        newest(earlier)
                .ifPresent(before -> {
                    var then = SnapshotStats.of(before);
                    if (taken.revision() < then.revision()) {
                        suspicions.add(
                                new Suspicion(
                                        Suspicion.Cause.ROLLBACK,
                                        "the revision dropped from %d (backup %s) to %d"
                                                .formatted(
                                                        then.revision(),
                                                        before.id(),
                                                        taken.revision())));
                    }
                    if (taken.lostHalfOf(then) && !persistent(taken, then, earlier)) {
                        suspicions.add(
                                new Suspicion(
                                        Suspicion.Cause.KEY_COUNT,
                                        "the key count dropped by more than half: %d now, %d in backup %s (keys without a lease)"
                                                .formatted(
                                                        taken.keys().orElseThrow(),
                                                        then.keys().orElseThrow(),
                                                        before.id())));
                    }
                });
        return suspicions;
    }

    static Optional<Manifest> newest(Collection<Backup> earlier) {
        return earlier.stream()
                .filter(Backup::selectable)
                .max(Comparator.comparing(Backup::id))
                .map(Backup::manifest);
    }

    /// Returns whether a snapshot older than [#SUSPICION_PERIOD] already showed the same drop.
    private static boolean persistent(
            SnapshotStats taken, SnapshotStats then, Collection<Backup> earlier) {
        return earlier.stream()
                .filter(Backup::trusted)
                .map(backup -> SnapshotStats.of(backup.manifest()))
                .filter(between -> between.takenAt().isAfter(then.takenAt()))
                .filter(between -> between.lostHalfOf(then))
                .anyMatch(between ->
                        !between.takenAt().isAfter(taken.takenAt().minus(SUSPICION_PERIOD)));
    }
}
