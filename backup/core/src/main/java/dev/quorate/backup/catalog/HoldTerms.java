package dev.quorate.backup.catalog;

import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/// The name, reason and end of a hold.
///
/// @param name stands for the backup's ID until the backup is released or pruned
/// @param reason a note for other operators; may be empty
/// @param expiresAt empty if the hold lasts until it is released
public record HoldTerms(Optional<String> name, String reason, Optional<Instant> expiresAt) {
    /// An ID begins with a digit, so no name can be taken for the prefix of one.
    private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z0-9._-]{0,62}");

    /// Returns the terms of a hold that has no name, and lasts until it is released.
    public static HoldTerms untilReleased(String reason) {
        return new HoldTerms(Optional.empty(), reason, Optional.empty());
    }

    /// Returns whether a backup can have this name.
    public static boolean isName(String text) {
        return NAME.matcher(text).matches() && !text.equalsIgnoreCase(Catalog.LATEST);
    }
}
