package dev.quorate.backup.catalog;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Lists all backups of a cluster. It is built from the store alone and needs no local state.
///
/// @param key the key that the backups are [marked][Backup#trusted] for. Without one, no backup is
///   trusted.
/// @param backups sorted by time; of those that the trusted key did not sign, only the newest few
/// @param orphans up to 1,000 data objects without a manifest, from backups that are in progress or
///   were interrupted
/// @param unreadable invalid and omitted objects; see [UnusableObjects]
/// @param unread the manifests and verification records that the store did not return
/// @param drills the trusted drills, newest first, back to the last that passed
public record Catalog(
        String cluster,
        Optional<VerifyingKey> key,
        List<Backup> backups,
        List<Orphan> orphans,
        List<Unreadable> unreadable,
        UnreadObjects unread,
        List<DrillRecord> drills) {
    /// Names the newest backup wherever an operator enters an ID.
    public static final String LATEST = "latest";

    private static final int CANDIDATES_MAX = 5;

    public Catalog {
        backups =
                backups.stream()
                        .sorted(Comparator.comparing(Backup::id).thenComparing(Backup::lineage))
                        .toList();
        orphans = List.copyOf(orphans);
        unreadable = List.copyOf(unreadable);
        drills = List.copyOf(drills);
    }

    /// @param modified the modification time that the store reports
    public record Orphan(ObjectKey data, long bytes, Instant modified) {}

    public record Unreadable(ObjectKey object, String reason) {
        public Unreadable {
            reason = UnusableObjects.shortened(reason);
        }
    }

    public boolean hasSeveralLineages() {
        return backups.stream().map(Backup::lineage).distinct().count() > 1;
    }

    /// Returns the revisions of all snapshots of a lineage, usable or not.
    public Set<Long> revisions(LineageId lineage) {
        return backups.stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .map(backup -> backup.manifest().revision())
                .collect(Collectors.toSet());
    }

    /// Returns whether the store did not return a record whose name says that a backup is corrupt.
    public boolean hasUnreadCorruption(Backup backup) {
        var prefix =
                new RepositoryLayout(cluster).verifications(backup.lineage(), backup.id())
                        + VerificationLevel.CORRUPT.text();
        return unread.keys().stream().anyMatch(object -> object.text().startsWith(prefix));
    }

    /// Returns the same backups, marked for a key that the catalog may not have been read with.
    /// Unlike a catalog that is read with that key, it may have revoked backups and lack older
    /// ones.
    public Catalog markedFor(VerifyingKey other) {
        return new Catalog(
                cluster,
                Optional.of(other),
                backups.stream().map(backup -> backup.markedFor(other)).toList(),
                orphans,
                unreadable,
                unread,
                drills);
    }

    /// Returns the catalog as if every manifest still had its data object.
    public Catalog assumingComplete() {
        return new Catalog(
                cluster,
                key,
                backups.stream().map(Backup::assumingComplete).toList(),
                orphans,
                unreadable,
                unread,
                drills);
    }

    /// Returns the catalog of one branch, which lacks the other backups and their drills.
    public Catalog keeping(List<Backup> kept) {
        return new Catalog(
                cluster,
                key,
                kept,
                orphans,
                unreadable,
                unread,
                drills.stream()
                        .filter(drill -> hasBase(kept, drill) || !hasBase(backups, drill))
                        .toList());
    }

    private static boolean hasBase(List<Backup> backups, DrillRecord drill) {
        return backups.stream()
                .anyMatch(backup ->
                        backup.id().equals(drill.base())
                                && backup.lineage().equals(drill.lineage()));
    }

    public Catalog without(Backup backup) {
        return new Catalog(
                cluster,
                key,
                backups.stream().filter(other -> !other.equals(backup)).toList(),
                orphans,
                unreadable,
                unread,
                drills);
    }

    /// Returns the newest backup, usable or not. An untrusted backup is returned only if there is
    /// no trusted one, because it can state any time. Imported backups rank below the cluster's
    /// own.
    public Optional<Backup> newest() {
        return backups.stream()
                .max(
                        Comparator.comparing(Backup::trusted)
                                .thenComparing(backup -> !backup.lineage().imported())
                                .thenComparing(Backup::id));
    }

    /// Returns the newest backup that may be selected automatically.
    public Optional<Backup> latest() {
        return backups.stream().filter(Backup::selectable).max(Comparator.comparing(Backup::id));
    }

    /// Returns whether a lineage has the data of a cluster that has lost its history, and no backup
    /// that may be selected.
    public boolean isLost(LineageId lineage) {
        return lastLoss(lineage).isPresent();
    }

    /// Returns the last backup that shows the loss, if the lineage [#isLost].
    public Optional<Backup> lastLoss(LineageId lineage) {
        List<Backup> own =
                backups.stream()
                        .filter(backup -> backup.lineage().equals(lineage))
                        .filter(Backup::trusted)
                        .toList();
        if (own.stream().anyMatch(Backup::selectable)) {
            return Optional.empty();
        }
        return own.reversed().stream().filter(Backup::lostHistory).findFirst();
    }

    /// Returns the lineages whose data has replaced the [#latest] backup's, possibly on purpose,
    /// oldest first. While there are any, `--latest` refuses and nothing is pruned. A restore or an
    /// acceptance ends that, because either makes a later backup selectable.
    public List<LineageId> undecided() {
        Optional<Backup> latest = latest();
        if (latest.isEmpty()) {
            return List.of();
        }
        return backups.stream()
                .filter(backup ->
                        backup.manifest().undecided()
                                && backup.id().compareTo(latest.get().id()) > 0)
                .filter(Backup::trusted)
                .map(Backup::lineage)
                .distinct()
                .filter(this::isLost)
                .toList();
    }

    /// Returns the newest backup if its lineage [#isLost].
    public Optional<Backup> afterLostHistory() {
        return newest().filter(backup -> isLost(backup.lineage()));
    }

    /// Returns the newest backup if only the lack of an acceptance keeps it from being selected.
    public Optional<Backup> awaitingAcceptance() {
        return backups.stream()
                .filter(Backup::canBeBase)
                .max(Comparator.comparing(Backup::id))
                .filter(Backup::suspect);
    }

    /// Finds a backup by an ID or a name that the operator entered. If several have the same ID, it
    /// prefers the trusted one.
    ///
    /// @param text an ID, a unique ID prefix, a name or [#LATEST]
    /// @throws OperatorException [Failure#NOT_FOUND] if no backup matches, [Failure#BAD_INPUT] if
    ///   several do
    public Backup find(String text) {
        if (text.equals(LATEST)) {
            return findLatest();
        }
        return HoldTerms.isName(text) ? findByName(text) : findById(text);
    }

    /// Returns the trusted backups with this name. Anyone who can write to the store can add
    /// others.
    public List<Backup> named(String name) {
        return backups.stream()
                .filter(backup ->
                        backup.trusted() && backup.hold().name().equals(Optional.of(name)))
                .toList();
    }

    private Backup findByName(String name) {
        List<Backup> found = named(name);
        if (found.size() == 1) {
            return found.getFirst();
        }
        if (found.size() > 1) {
            throw ambiguous("name", name, found);
        }
        if (!unread.backups().isEmpty()) {
            throw unread.error("cannot find backup '%s'".formatted(name));
        }
        List<Backup> unknown =
                backups.stream()
                        .filter(backup -> backup.trusted() && backup.held())
                        .filter(backup -> backup.hold().terms().isEmpty())
                        .toList();
        OperatorException missing = missing(name);
        if (unknown.isEmpty()) {
            throw missing;
        }
        throw missing.withProblem(
                "%s; a damaged, revoked or unreadable hold may have had that name: %s"
                        .formatted(missing.problem(), someIds(unknown)));
    }

    /// Returns the newest backup, or refuses. An operator must not get an older or a doubtful
    /// backup without naming it.
    private Backup findLatest() {
        if (unread.backups().stream()
                .anyMatch(id -> backups.isEmpty() || id.compareTo(backups.getLast().id()) > 0)) {
            throw unread.error("cannot use the newest backup");
        }
        if (backups.isEmpty()) {
            throw missing(LATEST);
        }
        Backup newest = backups.getLast();
        // Without a key, no backup is selectable, but the newest may still be shown.
        if (newest.suspect() || (key.isPresent() && !newest.selectable())) {
            throw ErrorCode.UNSAFE.error(
                    "cannot use 'latest': the newest backup, %s, is %s"
                            .formatted(
                                    newest.id(),
                                    newest.suspect()
                                            ? "suspect"
                                            : "damaged, imported or untrusted"),
                    Subcommand.BACKUP_LIST.on(cluster).comment("then name a backup by its ID"));
        }
        return newest;
    }

    private Backup findById(String text) {
        var found =
                backups.stream().filter(backup -> backup.id().toString().startsWith(text)).toList();
        var exact = found.stream().filter(backup -> backup.id().toString().equals(text)).toList();
        if (exact.size() == 1) {
            return exact.getFirst();
        }
        var own = exact.stream().filter(Backup::trusted).toList();
        if (own.size() == 1) {
            return own.getFirst();
        }
        if (found.size() == 1 && !text.isEmpty()) {
            return found.getFirst();
        }
        if (found.isEmpty()
                && unread.backups().stream().anyMatch(id -> id.toString().startsWith(text))) {
            throw unread.error("cannot use backup '%s'".formatted(text));
        }
        throw found.isEmpty() ? missing(text) : ambiguous("ID", text, found);
    }

    private OperatorException missing(String text) {
        return ErrorCode.NO_SUCH_BACKUP.error(
                "backup '%s' not found: cluster %s has %s"
                        .formatted(text, cluster, Text.count(backups.size(), "backup")),
                Subcommand.BACKUP_LIST.on(cluster));
    }

    private static OperatorException ambiguous(String kind, String text, List<Backup> found) {
        return ErrorCode.USAGE.error(
                "backup %s '%s' is ambiguous: it matches %s: %s"
                        .formatted(kind, text, Text.count(found.size(), "backup"), someIds(found)),
                Remedy.check("repeat the command with the full backup ID"));
    }

    private static String someIds(List<Backup> found) {
        String some =
                found.stream()
                        .limit(CANDIDATES_MAX)
                        .map(backup -> backup.id().toString())
                        .collect(Collectors.joining(", "));
        return found.size() > CANDIDATES_MAX ? some + ", ..." : some;
    }
}
