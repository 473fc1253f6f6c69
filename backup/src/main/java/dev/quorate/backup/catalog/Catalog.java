package dev.quorate.backup.catalog;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// All backups of a cluster, made from the store alone: read it again and it is the same.
///
/// @param backups by time; those of other signers and of none are among them
/// @param orphans data without a manifest: of a backup that is under way, or was cut off
/// @param unreadable objects that are not what they should be, with the reason
public record Catalog(
        String cluster, List<Backup> backups, List<Orphan> orphans, List<Unreadable> unreadable) {
    private static final int CANDIDATES_MAX = 5;

    public Catalog {
        backups =
                backups.stream()
                        .sorted(Comparator.comparing(Backup::id).thenComparing(Backup::lineage))
                        .toList();
        orphans = List.copyOf(orphans);
        unreadable = List.copyOf(unreadable);
    }

    /// @param modified when it was written, by the store's clock
    public record Orphan(ObjectKey data, long bytes, Instant modified) {}

    public record Unreadable(ObjectKey object, String reason) {}

    /// Of all snapshots of a lineage, whatever is known of them.
    public Set<Long> revisions(LineageId lineage) {
        return backups.stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .map(backup -> backup.manifest().revision())
                .collect(Collectors.toSet());
    }

    /// What it was before data went from under its manifest.
    public Catalog promised() {
        return new Catalog(
                cluster, backups.stream().map(Backup::promised).toList(), orphans, unreadable);
    }

    /// What it would be without one of them.
    public Catalog without(Backup backup) {
        return new Catalog(
                cluster,
                backups.stream().filter(other -> !other.equals(backup)).toList(),
                orphans,
                unreadable);
    }

    /// The newest one, whatever is known against it. Somebody else's only counts where there is no
    /// other: it may say that it was taken in the year 2099.
    public Optional<Backup> newest(VerifyingKey trusted) {
        return backups.stream()
                .max(
                        Comparator.comparing((Backup backup) -> backup.signing().by(trusted))
                                .thenComparing(Backup::id));
    }

    /// The newest one that may be chosen without asking.
    public Optional<Backup> latest(VerifyingKey trusted) {
        return backups.stream()
                .filter(backup -> backup.choosable(trusted))
                .max(Comparator.comparing(Backup::id));
    }

    /// The backup that a person named.
    ///
    /// @param text an id, or the beginning of one that no other begins with
    /// @param trusted whose backup is meant where another one took the same id
    /// @throws OperatorException [Failure#NOT_FOUND] when none begins so, [Failure#BAD_INPUT] when
    ///   several do
    public Backup find(String text, Optional<VerifyingKey> trusted) {
        var found =
                backups.stream().filter(backup -> backup.id().toString().startsWith(text)).toList();
        var exact = found.stream().filter(backup -> backup.id().toString().equals(text)).toList();
        if (exact.size() == 1) {
            return exact.getFirst();
        }
        var own =
                exact.stream()
                        .filter(backup -> trusted.filter(backup.signing()::by).isPresent())
                        .toList();
        if (own.size() == 1) {
            return own.getFirst();
        }
        if (found.size() == 1 && !text.isEmpty()) {
            return found.getFirst();
        }
        throw found.isEmpty() ? missing(text) : ambiguous(text, found);
    }

    private OperatorException missing(String text) {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_SUCH_BACKUP,
                "cluster %s has no backup '%s' among %d".formatted(cluster, text, backups.size()),
                "Nothing was changed.",
                "quorate backup list -c " + cluster);
    }

    private static OperatorException ambiguous(String text, List<Backup> found) {
        var some =
                found.stream()
                        .limit(CANDIDATES_MAX)
                        .map(backup -> backup.id().toString())
                        .collect(Collectors.joining(", "));
        return new OperatorException(
                Failure.BAD_INPUT,
                ErrorCode.AMBIGUOUS_BACKUP,
                "'%s' is the beginning of %d backups: %s%s"
                        .formatted(
                                text,
                                found.size(),
                                some,
                                found.size() > CANDIDATES_MAX ? ", ..." : ""),
                "Nothing was changed.",
                "write more of the id that you mean");
    }
}
