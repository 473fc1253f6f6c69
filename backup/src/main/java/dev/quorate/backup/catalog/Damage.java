package dev.quorate.backup.catalog;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.store.ObjectKey;

import java.util.Optional;
import java.util.OptionalLong;

/// What is wrong with a backup.
///
/// @param object the one that is not as its manifest says
/// @param atByte offset within the unpacked file, where it is known
public record Damage(ObjectKey object, String problem, OptionalLong atByte) {
    public static Damage of(ObjectKey object, String problem) {
        return new Damage(object, problem, OptionalLong.empty());
    }

    /// Object, offset and problem in one sentence.
    public String text() {
        return atByte.isPresent()
                ? "%s, at byte %d unpacked: %s".formatted(object, atByte.getAsLong(), problem)
                : "%s: %s".formatted(object, problem);
    }

    /// For those who cannot go on without the backup.
    ///
    /// @param standIn another one, which may be good
    public OperatorException exception(BackupId id, String cluster, Optional<BackupId> standIn) {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.BACKUP_DAMAGED,
                "backup %s is damaged: %s".formatted(id, text()),
                "Nothing was written, and the store was left as it is.",
                standIn.map(other ->
                                "nothing is known against backup %s: take that one, or have all of them looked at first: quorate backup verify --all -c %s"
                                        .formatted(other, cluster))
                        .orElse(
                                "if the cluster still serves, take a new one: quorate backup now -c %s; else look for another copy of the store"
                                        .formatted(cluster)));
    }
}
