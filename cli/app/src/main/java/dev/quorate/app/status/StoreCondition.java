package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/// Reports what the last scan found in the configured backup store, without contacting the store.
final class StoreCondition {
    private StoreCondition() {}

    static Optional<StoreInventory> inventory(StoredClusterState state, ClusterSpec spec)
            throws IOException {
        return StoreInventory.read(state)
                .filter(last ->
                        spec.backup().store().stream()
                                .allMatch(store -> store.identity().equals(last.store())));
    }

    static Optional<Condition> of(StoredClusterState state, ClusterSpec spec) throws IOException {
        return inventory(state, spec)
                .flatMap(last ->
                        last.loss()
                                .map(loss ->
                                        Condition.of(
                                                        Type.BACKUPS_MISSING,
                                                        "objects that Quorate did not prune were deleted or overwritten in the backup store after %s: %s"
                                                                .formatted(
                                                                        Text.time(last.intactAt()),
                                                                        loss))
                                                .withRemedy(remedy(spec, last))));
    }

    static Optional<Condition> unread(StoredClusterState state, ClusterSpec spec)
            throws IOException {
        return inventory(state, spec)
                .flatMap(StoreInventory::unread)
                .map(unread ->
                        Condition.of(
                                        Type.OBJECTS_UNREADABLE,
                                        "restores may fail: " + unread.problem())
                                .withRemedy(
                                        "quorate backup now -c %s  # makes the latest point restorable\n%s"
                                                .formatted(spec.name(), unread.remedy())));
    }

    /// Gives a new cluster an hour for its first backup.
    static Optional<Condition> noRestorePoint(StoredClusterState state, BackupStatus recovery)
            throws IOException {
        var overdue =
                recovery.nextRun(JobType.SNAPSHOT).isPresent()
                        && recovery.createdAt().plus(Duration.ofHours(1)).isBefore(recovery.now());
        var hadBackup = LatestBackup.read(state).isPresent();
        return Optional.of(
                        Condition.of(
                                        Type.NO_RESTORE_POINT,
                                        hadBackup
                                                ? "no restore point exists: every backup is"
                                                        + " unreadable, missing, corrupt or suspect"
                                                : "no restore point is known: no backup was taken")
                                .withRemedy("quorate backup now -c " + state.name()))
                .filter(_ -> recovery.newest().isEmpty() && (hadBackup || overdue));
    }

    private static String remedy(ClusterSpec spec, StoreInventory last) {
        var cluster = spec.name();
        var refill =
                spec.backup()
                        .secondary()
                        .flatMap(from ->
                                spec.backup()
                                        .store()
                                        .map(to ->
                                                CopyService.command(cluster, from, to)
                                                        + "  # refills it from the secondary"
                                                        + " store\n"));
        var past =
                last.protection().equals(StoreProtection.NONE)
                        ? ""
                        : "quorate backup window -c %s --store-time %s  # the bucket before the loss; see docs/guide/ransomware.md\n"
                                .formatted(cluster, last.intactAt().truncatedTo(ChronoUnit.MILLIS));
        return past
                + refill.orElse("")
                + "quorate backup now -c %1$s\nquorate backup accept-loss -c %1$s  # only if the objects are no longer needed"
                        .formatted(cluster);
    }
}
