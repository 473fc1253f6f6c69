package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.restore.simulation.Machine.Life;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;

/// What no run may ever show, checked against what lies in the store and what the clusters had, and
/// not against what the manager believes.
final class Rules {
    /// Objects that say how things stand now, and are replaced.
    private static final Set<String> REPLACED = Set.of("cluster.json", "hold.json", "escrow.age");

    private final World world;
    private final Set<Long> clusterIds = new HashSet<>();
    private final Set<LineageId> spoilt = new HashSet<>();
    private Optional<RecoveryWindow> before = Optional.empty();

    Rules(World world) {
        this.world = world;
    }

    private Optional<Site> owner(ObjectKey key) {
        return world.sites().stream()
                .filter(site -> key.text().startsWith(site.name() + "/"))
                .findFirst();
    }

    /// A member is about to begin its first life on data that was placed.
    void starting(Life life) {
        if (!clusterIds.add(life.clusterId())) {
            throw new Violation(
                    "7",
                    "a restored cluster has the id %016x of another".formatted(life.clusterId()));
        }
    }

    /// The manager has put an object.
    ///
    /// @param was what had been there
    void put(Program program, ObjectKey key, Optional<Bucket.Item> was) {
        holds(program, key, "puts");
        var name = key.text().substring(key.text().lastIndexOf('/') + 1);
        var now = world.bucket().find(key).orElseThrow();
        if (was.filter(item -> !REPLACED.contains(name) && !damaged(key, item)).isPresent()
                && !Arrays.equals(was.get().bytes(), now.bytes())) {
            throw new Violation("I-B7", "%s is overwritten with other bytes".formatted(key));
        }
        owner(key)
                .ifPresent(site -> {
                    if (name.equals("manifest.json")) {
                        site.ledger().backup(key).ifPresent(backup -> published(site, backup));
                    }
                    site.ledger()
                            .segment(key)
                            .ifPresent(
                                    entry -> followsNoHole(site, entry.lineage(), entry.first()));
                });
    }

    /// The name of a segment tells the digest of its object, and that of a gap all but the reason.
    private static boolean damaged(ObjectKey key, Bucket.Item item) {
        if (key.text().contains("/gaps/")) {
            return true;
        }
        return key.text().contains("/log/")
                && !key.text().contains("-" + sha256(item.bytes()).substring(0, 8) + ".");
    }

    private static void holds(Program program, ObjectKey key, String does) {
        var parts = key.text().split("/", -1);
        var ofBackup = parts.length == 5 && !parts[3].equals("drills");
        if (program.late(ofBackup ? parts[2] + parts[3] : key.text())) {
            throw new Violation(
                    "I-Q4",
                    "another has taken over, and %s %s %s".formatted(program.name(), does, key));
        }
    }

    /// A backup counts from now on.
    private void published(Site site, Backup backup) {
        var data = world.bucket().find(site.ledger().data(backup));
        var stored = backup.manifest().stored().sha256();
        if (data.filter(item -> sha256(item.bytes()).equals(stored)).isEmpty()) {
            throw new Violation(
                    "8",
                    "backup %s counts, and the store %s"
                            .formatted(
                                    backup.id(),
                                    data.isPresent() ? "has other bytes" : "has no data of it"));
        }
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// In the end all that is missing has a name.
    void namesAllHoles(Site site) {
        for (var range : site.ledger().window().ranges()) {
            followsNoHole(site, range.lineage(), Long.MAX_VALUE);
        }
    }

    /// What is missing before a segment has a name when the segment is there, unless others took
    /// it.
    private void followsNoHole(Site site, LineageId lineage, long first) {
        if (spoilt.contains(lineage)) {
            return;
        }
        for (var hole : site.ledger().window().holes()) {
            if (hole.lineage().equals(lineage)
                    && hole.last() < first
                    && hole.reasons().isEmpty()
                    && site.ledger().archivedBefore(hole)) {
                throw new Violation(
                        "10",
                        "revisions %d to %d are missing, and nothing in the store says so"
                                .formatted(hole.first(), hole.last()));
            }
        }
    }

    /// The manager is about to delete an object.
    void deleting(Program program, ObjectKey key) {
        holds(program, key, "deletes");
        if (program.blind()) {
            throw new Violation(
                    "I-O4",
                    "%s was not told all that it asked for, and deletes %s"
                            .formatted(program.name(), key));
        }
        var site = owner(key);
        if (site.isEmpty()) {
            throw new Violation("9", key + " is nobody's to delete");
        }
        var ledger = site.get().ledger();
        ledger.backup(key)
                .ifPresent(backup -> {
                    if (!backup.signing().by(site.get().key().verifyingKey())) {
                        throw new Violation(
                                "9", "%s is of another signer, and deleted".formatted(key));
                    }
                    if (!key.text().endsWith("hold.json")
                            && ledger.newest(backup.lineage()).equals(Optional.of(backup))) {
                        throw new Violation(
                                "9",
                                "the newest verified backup %s is deleted".formatted(backup.id()));
                    }
                });
        before = Optional.of(ledger.window());
    }

    /// An object is gone by the manager's hand.
    void deleted(ObjectKey key) {
        var site = owner(key).orElseThrow();
        for (var lost : before.orElseThrow().lostIn(site.ledger().window(), "")) {
            if (needed(site, lost)) {
                throw new Violation(
                        "9",
                        "revisions %d to %d of %s lie in the window, and go with %s"
                                .formatted(lost.first(), lost.last(), lost.lineage(), key));
            }
        }
    }

    /// Whether the cluster was at one of these revisions at some moment of the window.
    private boolean needed(Site site, Hole lost) {
        var newest =
                site.ledger().verified().stream()
                        .map(backup -> backup.manifest().takenAt())
                        .filter(at -> !at.isAfter(world.now()))
                        .max(Comparator.naturalOrder());
        var start = newest.orElse(world.now()).minus(world.policy().window());
        return world.histories().stream()
                .filter(history -> isOf(site, lost.lineage(), history))
                .anyMatch(history -> replacedAt(history, lost.last()).isAfter(start));
    }

    private static boolean isOf(Site site, LineageId lineage, SmallEtcd history) {
        return site.ledger()
                .newest(lineage)
                .filter(backup ->
                        backup.manifest().revision() <= history.revision() && same(backup, history))
                .isPresent();
    }

    /// Whether a backup was taken of a history.
    static boolean same(Backup backup, SmallEtcd history) {
        var manifest = backup.manifest();
        return history.hash(manifest.revision(), manifest.compactRevision())
                .agreesWith((int) manifest.hashKv());
    }

    private static Instant replacedAt(SmallEtcd history, long revision) {
        return revision < history.revision() ? history.writtenAt(revision + 1) : Instant.MAX;
    }

    /// Something else than the manager has changed or deleted an object.
    void spoilt(ObjectKey key) {
        var parts = key.text().split("/", -1);
        if (parts.length > 3) {
            spoilt.add(new LineageId(parts[2]));
        }
    }

    /// Whether anything of a lineage was ever harmed.
    boolean spoilt(LineageId lineage) {
        return spoilt.contains(lineage);
    }
}
