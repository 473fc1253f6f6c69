package dev.quorate.backup.store;

/// Validates the folder argument of a listing.
public final class KeyPrefix {
    private KeyPrefix() {}

    /// Converts a folder to a key: `prod/log/` becomes `prod/log`.
    ///
    /// @throws IllegalArgumentException if the folder is not a key followed by a slash
    public static ObjectKey key(String folder) {
        if (!folder.endsWith("/")) {
            throw new IllegalArgumentException(
                    "folder must end with a slash: '%s'".formatted(folder));
        }
        return new ObjectKey(folder.substring(0, folder.length() - 1));
    }
}
