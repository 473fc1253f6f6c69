package dev.quorate.backup.format;

import com.fasterxml.jackson.annotation.JsonValue;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies a backup within its cluster by time and revision, for example
/// `20260102T030405.678Z-4711`. This is the form that `--to-backup` accepts, and it sorts by time.
///
/// @param takenAt truncated to milliseconds
/// @param revision not negative
public record BackupId(Instant takenAt, long revision) implements Comparable<BackupId> {
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);
    private static final Pattern FORM =
            Pattern.compile("(\\d{8}T\\d{6}\\.\\d{3}Z)-(0|[1-9]\\d{0,18})");
    private static final Pattern FOLDER = Pattern.compile("(\\d{20})-(\\d{8}T\\d{6}\\.\\d{3}Z)");

    public BackupId {
        if (!takenAt.equals(takenAt.truncatedTo(ChronoUnit.MILLIS)) || revision < 0) {
            throw new IllegalArgumentException(
                    "time is not truncated to milliseconds, or revision is negative: %s %d"
                            .formatted(takenAt, revision));
        }
    }

    /// Parses a complete ID. Returns empty if the text is not a valid ID.
    public static Optional<BackupId> parse(String text) {
        var form = FORM.matcher(text);
        return form.matches() ? of(form.group(1), form.group(2)) : Optional.empty();
    }

    /// Parses the name of a backup's folder. Returns empty if the name is not valid.
    public static Optional<BackupId> ofFolder(String name) {
        var form = FOLDER.matcher(name);
        // The parser reads November 31 as November 30, which would give a backup two folders.
        return form.matches()
                ? of(form.group(2), form.group(1)).filter(id -> id.folder().equals(name))
                : Optional.empty();
    }

    private static Optional<BackupId> of(String stamp, String revision) {
        try {
            return Optional.of(
                    new BackupId(Instant.from(STAMP.parse(stamp)), Long.parseLong(revision)));
        } catch (DateTimeParseException | NumberFormatException outOfRange) {
            return Optional.empty();
        }
    }

    /// Formats a time for use in object names, for example `20260102T030405.678Z`.
    public static String stamp(Instant time) {
        return STAMP.format(time);
    }

    /// Parses the result of [#stamp]. Returns empty if the text is not valid.
    public static Optional<Instant> parseStamp(String text) {
        return of(text, "0").map(BackupId::takenAt);
    }

    /// Returns `REVISION-TIME`. The revision has 20 digits, so that listings sort by revision.
    public String folder() {
        return "%020d-%s".formatted(revision, stamp(takenAt));
    }

    @Override
    public int compareTo(BackupId other) {
        return takenAt.equals(other.takenAt)
                ? Long.compare(revision, other.revision)
                : takenAt.compareTo(other.takenAt);
    }

    @JsonValue
    @Override
    public String toString() {
        return stamp(takenAt) + "-" + revision;
    }
}
