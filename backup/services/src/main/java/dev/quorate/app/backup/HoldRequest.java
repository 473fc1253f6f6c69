package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The hold to place on a new backup.
///
/// @param duration counts from the snapshot; empty if the hold lasts until it is released
public record HoldRequest(Optional<String> name, String reason, Optional<Duration> duration) {
    public HoldRequest {
        if (name.isPresent() && !HoldTerms.isName(name.get())) {
            throw ErrorCode.USAGE.error(
                    "'%s' cannot be the name of a backup".formatted(Text.printable(name.get())),
                    Remedy.check(
                            "use up to 63 letters, digits, '.', '_' and '-', begin with a letter,"
                                    + " and do not use 'latest'"));
        }
        if (duration.isPresent() && !duration.get().isPositive()) {
            throw ErrorCode.USAGE.error(
                    "the duration of a hold must be greater than 0",
                    Remedy.check("use a duration such as --hold 30d"));
        }
    }

    /// Refuses a name that a backup in the store has.
    void requireUnusedName(BackupScope scope) throws IOException {
        if (name.isEmpty()) {
            return;
        }
        List<Backup> named = scope.catalog().named(name.get());
        if (!named.isEmpty()) {
            Backup other = named.getLast();
            throw ErrorCode.ALREADY_EXISTS.error(
                    "backup %s already has the name '%s'".formatted(other.id(), name.get()),
                    "No backup was taken.",
                    Remedy.check("choose another name")
                            .or(
                                    Subcommand.BACKUP_RELEASE
                                            .on(scope.name())
                                            .with(other.id())
                                            .comment(
                                                    "frees the name; that backup can then be"
                                                            + " pruned")));
        }
    }

    HoldTerms termsFor(Manifest backup) {
        return new HoldTerms(name, Text.printable(reason), duration.map(backup.takenAt()::plus));
    }

    /// Holds a backup that was just taken.
    Optional<BackupHolds.Missed> place(BackupScope scope, Manifest backup)
            throws IOException, InterruptedException {
        try {
            return new BackupHolds(scope).place(backup, termsFor(backup)).missed();
        } catch (OperatorException failed) {
            throw failed.withUnchanged(
                    "Backup %s was created, but may have no hold and no name."
                            .formatted(backup.id()));
        }
    }
}
