package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.store.ObjectKey;

import java.util.OptionalLong;

/// Describes corruption found in a backup.
///
/// @param object the object that does not match the manifest
/// @param atByte the offset in the uncompressed file, if known
public record BackupCorruption(ObjectKey object, String problem, OptionalLong atByte) {
    public static BackupCorruption of(ObjectKey object, String problem) {
        return new BackupCorruption(object, problem, OptionalLong.empty());
    }

    /// Returns the object, offset and problem as one message.
    public String text() {
        return atByte.isPresent()
                ? "%s, at uncompressed byte %d: %s".formatted(object, atByte.getAsLong(), problem)
                : "%s: %s".formatted(object, problem);
    }

    /// Returns the error for a backup that has no intact alternative.
    public OperatorException exception(BackupId id, String cluster) {
        return error(
                id,
                Subcommand.BACKUP_NOW
                        .on(cluster)
                        .comment("if the cluster is still running")
                        .then(
                                Remedy.check(
                                        "otherwise restore from another copy of the"
                                                + " backup store")));
    }

    /// Returns the error for a backup, with the advice to use another one.
    public OperatorException exception(BackupId id, String cluster, BackupId other) {
        return error(
                id,
                Remedy.check("use backup %s instead, which has no known problems".formatted(other))
                        .then(
                                Subcommand.BACKUP_VERIFY
                                        .on(cluster)
                                        .with("--all")
                                        .comment("checks all backups")));
    }

    private OperatorException error(BackupId id, Remedy remedy) {
        return ErrorCode.BACKUP_DAMAGED.error(
                "backup %s is corrupt: %s".formatted(id, text()),
                "Nothing was written, and the backup store was not changed.",
                remedy);
    }
}
