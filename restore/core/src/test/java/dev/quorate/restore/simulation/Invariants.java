package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.restore.simulation.Machine.MemberData;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Checks the safety invariants against the store's actual contents and the clusters' real
/// histories, not the manager's view of them.
final class Invariants {
    /// The mutable objects, which may be overwritten, like the records in `pruned/`.
    private static final Set<String> MUTABLE =
            Set.of("cluster.json", "claim.json", "hold.json", "escrow.age", "escrow.json");

    private final World world;
    private final Set<Long> clusterIds = new HashSet<>();
    private final Set<LineageId> tampered = new HashSet<>();
    private final Set<LineageId> withDeletedSnapshot = new HashSet<>();
    private final Map<ObjectKey, SimulatedProcess> creators = new HashMap<>();
    private Optional<RecoveryWindow> before = Optional.empty();

    Invariants(World world) {
        this.world = world;
    }

    private Optional<SourceCluster> owner(ObjectKey key) {
        return world.clusters().stream()
                .filter(site -> key.text().startsWith(site.name() + "/"))
                .findFirst();
    }

    /// Checks a member that is about to start for the first time.
    void starting(MemberData life) {
        if (!clusterIds.add(life.clusterId())) {
            throw new Violation(
                    "unique-cluster-id",
                    "a restored cluster reuses the cluster ID %016x".formatted(life.clusterId()));
        }
    }

    /// Checks an object that the manager has written.
    ///
    /// @param was the previous object under this key
    void put(SimulatedProcess program, ObjectKey key, Optional<Bucket.Item> was) {
        checkHoldsLock(program, key, "puts");
        if (was.isEmpty()) {
            creators.put(key, program);
        }
        var name = key.text().substring(key.text().lastIndexOf('/') + 1);
        var now = world.bucket().find(key).orElseThrow();
        if (was.filter(
                                item ->
                                        !MUTABLE.contains(name)
                                                && !key.text().contains("/pruned/")
                                                && !damaged(key, item))
                        .isPresent()
                && !Arrays.equals(was.get().bytes(), now.bytes())) {
            throw new Violation(
                    "immutable-objects", "%s is overwritten with different content".formatted(key));
        }
        owner(key)
                .ifPresent(site -> {
                    if (name.equals("manifest.json")) {
                        site.contents().backup(key).ifPresent(backup -> published(site, backup));
                    }
                    site.contents()
                            .segment(key)
                            .ifPresent(entry ->
                                    checkGapsRecorded(site, entry.lineage(), entry.first()));
                });
    }

    /// Checks whether an object may be rewritten as a repair. A segment's name contains its digest,
    /// and a gap's name contains everything but the reason.
    private static boolean damaged(ObjectKey key, Bucket.Item item) {
        if (key.text().contains("/gaps/")) {
            return true;
        }
        return key.text().contains("/log/")
                && !key.text().contains("-" + sha256(item.bytes()).substring(0, 8) + ".");
    }

    private static void checkHoldsLock(SimulatedProcess program, ObjectKey key, String does) {
        var parts = key.text().split("/", -1);
        var ofBackup = parts.length == 5 && !parts[3].equals("drills");
        if (program.actsAfterLockLoss(ofBackup ? parts[2] + parts[3] : key.text())) {
            throw new Violation(
                    "single-lock-holder",
                    "%s %s %s after losing its lock".formatted(program.name(), does, key));
        }
    }

    /// Checks a backup whose manifest was just published.
    private void published(SourceCluster site, Backup backup) {
        var data = world.bucket().find(site.contents().data(backup));
        var stored = backup.manifest().stored().sha256();
        if (data.filter(item -> sha256(item.bytes()).equals(stored)).isEmpty()) {
            throw new Violation(
                    "published-backup-intact",
                    "backup %s is published, but its data is %s"
                            .formatted(backup.id(), data.isPresent() ? "corrupt" : "missing"));
        }
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Checks that every gap is recorded at the end of a run.
    void checkAllGapsRecorded(SourceCluster site) {
        for (var range : site.contents().window().ranges()) {
            checkGapsRecorded(site, range.lineage(), Long.MAX_VALUE);
        }
    }

    /// Checks that gaps before a segment are recorded, unless the lineage was damaged from outside.
    private void checkGapsRecorded(SourceCluster site, LineageId lineage, long first) {
        if (tampered.contains(lineage)) {
            return;
        }
        for (var hole : site.contents().window().missing()) {
            if (hole.lineage().equals(lineage)
                    && hole.last() < first
                    && hole.reasons().isEmpty()
                    && site.contents().archivedBefore(hole)) {
                throw new Violation(
                        "gaps-recorded",
                        "revisions %d to %d are missing without a gap record"
                                .formatted(hole.first(), hole.last()));
            }
        }
    }

    /// Checks an object that the manager is about to delete.
    void deleting(SimulatedProcess program, ObjectKey key) {
        checkHoldsLock(program, key, "deletes");
        if (program.missedResponse() && !isOwnUploadWithoutManifest(program, key)) {
            throw new Violation(
                    "no-delete-after-failed-read",
                    "%s deletes %s after a failed store request".formatted(program.name(), key));
        }
        var site = owner(key);
        if (site.isEmpty()) {
            throw new Violation(
                    "safe-pruning", key + " is deleted but belongs to no managed cluster");
        }
        var ledger = site.get().contents();
        ledger.backup(key)
                .ifPresent(backup -> {
                    if (!backup.signatureStatus().isSignedBy(site.get().key().verifyingKey())) {
                        throw new Violation(
                                "safe-pruning",
                                "%s is deleted but was signed by another key".formatted(key));
                    }
                    if (!key.text().endsWith("hold.json")
                            && ledger.newest(backup.lineage()).equals(Optional.of(backup))) {
                        throw new Violation(
                                "safe-pruning",
                                "the newest verified backup %s is deleted".formatted(backup.id()));
                    }
                });
        before = Optional.of(ledger.window());
    }

    /// A backup discards its upload if the snapshot belongs to another lineage. That needs no
    /// knowledge of the store, so an archiver may do it after an earlier attempt has failed.
    private boolean isOwnUploadWithoutManifest(SimulatedProcess program, ObjectKey key) {
        return program.equals(creators.get(key))
                && key.text().endsWith("/data.zst")
                && owner(key).flatMap(site -> site.contents().backup(key)).isEmpty();
    }

    /// Checks that a deletion did not shrink the recovery window.
    void deleted(ObjectKey key) {
        var site = owner(key).orElseThrow();
        for (var lost : before.orElseThrow().lostIn(site.contents().window(), "")) {
            if (needed(site, lost)) {
                throw new Violation(
                        "safe-pruning",
                        "revisions %d to %d of %s are in the recovery window and were lost by deleting %s"
                                .formatted(lost.first(), lost.last(), lost.lineage(), key));
            }
        }
    }

    /// Checks whether the cluster was at one of these revisions at some time in the recovery
    /// window.
    private boolean needed(SourceCluster site, MissingRange lost) {
        var newest =
                site.contents().verified().stream()
                        .map(backup -> backup.manifest().takenAt())
                        .filter(at -> !at.isAfter(world.now()))
                        .max(Comparator.naturalOrder());
        var start = newest.orElse(world.now()).minus(world.policy().window());
        return world.histories().stream()
                .filter(history -> isOf(site, lost.lineage(), history))
                .anyMatch(history -> replacedAt(history, lost.last()).isAfter(start));
    }

    private static boolean isOf(SourceCluster site, LineageId lineage, SmallEtcd history) {
        return site.contents()
                .newest(lineage)
                .filter(backup ->
                        backup.manifest().revision() <= history.revision() && same(backup, history))
                .isPresent();
    }

    /// Checks whether a backup was taken from this history.
    static boolean same(Backup backup, SmallEtcd history) {
        var manifest = backup.manifest();
        return history.hash(manifest.revision(), manifest.compactRevision())
                .matches((int) manifest.hashKv());
    }

    private static Instant replacedAt(SmallEtcd history, long revision) {
        return revision < history.revision() ? history.writtenAt(revision + 1) : Instant.MAX;
    }

    /// Records that an object was changed or deleted outside the manager.
    void tampered(ObjectKey key) {
        var parts = key.text().split("/", -1);
        if (parts.length > 3) {
            tampered.add(new LineageId(parts[2]));
        }
    }

    /// Records that an object was deleted outside the manager.
    void deletedOutside(ObjectKey key) {
        var parts = key.text().split("/", -1);
        if (parts.length > 3 && parts[1].equals("snapshots")) {
            withDeletedSnapshot.add(new LineageId(parts[2]));
        }
    }

    /// Checks whether an object of one of a lineage's snapshots was deleted outside the manager.
    boolean lostSnapshot(LineageId lineage) {
        return withDeletedSnapshot.contains(lineage);
    }

    /// Checks whether any object of a lineage was ever damaged.
    boolean tampered(LineageId lineage) {
        return tampered.contains(lineage);
    }
}
