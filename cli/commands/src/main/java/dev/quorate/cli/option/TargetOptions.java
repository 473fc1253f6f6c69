package dev.quorate.cli.option;

import dev.quorate.app.TimePoint;
import dev.quorate.backup.format.LineageId;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import java.util.regex.Pattern;

/// The mutually exclusive options that select a restore target.
public class TargetOptions {
    private static final Pattern REVISION =
            Pattern.compile("(?:([0-9a-f]{16}-[0-9a-z]{1,32})@)?([0-9]+)");

    @Option(
            names = "--latest",
            description =
                    "The latest restorable point: the end of the archive, or the newest backup.")
    private boolean latest;

    @Option(
            names = "--to-revision",
            paramLabel = "R",
            description =
                    "The state after revision R. Use LINEAGE@R if several lineages have that"
                            + " revision.")
    private @Nullable String revision;

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description =
                    "The state at this time, which must include a time zone: 2026-01-02T03:04:05Z,"
                            + " ...+01:00, '2026-01-02 03:04 Europe/Berlin', or now-15m.")
    private @Nullable String time;

    @Option(
            names = "--before-delete",
            paramLabel = "KEY",
            converter = KeyBytes.Option.class,
            description =
                    "The state just before the last deletion of this key. Write binary bytes as"
                            + " \\xNN.")
    private @Nullable KeyBytes deletedKey;

    @Option(
            names = "--to-backup",
            paramLabel = "ID",
            description = "The backup with this ID, ID prefix or name, or latest.")
    private @Nullable String backup;

    public boolean beforeDelete() {
        return deletedKey != null;
    }

    /// Validates the options and returns the target.
    ///
    /// @param deletedBefore ignores deletions after this time
    /// @param now the base for relative times
    public RestoreTarget target(
            Optional<String> deletedBefore, Instant now, CommandLine commandLine) {
        if (revision != null) {
            return revision("--to-revision", revision, commandLine);
        }
        if (time != null) {
            return timed("--to-time", time, now, commandLine);
        }
        if (deletedKey != null) {
            if (deletedKey.bytes().length == 0) {
                throw new ParameterException(
                        commandLine, "--before-delete: the key must not be empty");
            }
            return new RestoreTarget.BeforeDelete(
                    deletedKey.bytes(),
                    deletedBefore.map(text -> timed("--deleted-before", text, now, commandLine)));
        }
        return latest || backup == null
                ? new RestoreTarget.Latest()
                : new RestoreTarget.Snapshot(backup);
    }

    /// Parses `R` or `LINEAGE@R`.
    public static RestoreTarget.Revision revision(
            String option, String text, CommandLine commandLine) {
        var form = REVISION.matcher(text);
        if (!form.matches()) {
            throw new ParameterException(
                    commandLine,
                    "%s: invalid revision '%s': expected R or LINEAGE@R".formatted(option, text));
        }
        try {
            long number = Long.parseLong(form.group(2));
            if (number >= 1) {
                return new RestoreTarget.Revision(
                        number, Optional.ofNullable(form.group(1)).map(LineageId::new));
            }
        } catch (NumberFormatException tooLarge) {
            throw new ParameterException(
                    commandLine, option + ": revision is too large: " + text, tooLarge);
        }
        throw new ParameterException(commandLine, option + ": the revision must be at least 1");
    }

    /// Parses an absolute or relative time.
    public static RestoreTarget.Time timed(
            String option, String text, Instant now, CommandLine commandLine) {
        Instant at = time(option, text, now, commandLine);
        return new RestoreTarget.Time(at, TimePoint.lacksDate(text) ? at.toString() : text);
    }

    /// Parses the value of an option as a point in time.
    public static Instant time(String option, String text, Instant now, CommandLine commandLine) {
        try {
            return TimePoint.parse(text, now, ZoneId.systemDefault());
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, option + ": " + malformed.getMessage(), malformed);
        }
    }
}
