package dev.quorate.backup.store;

/// An S3 access key pair. It is never printed.
public record S3Keys(String accessKeyId, String secretAccessKey) {
    /// @throws IllegalArgumentException if a key is empty or contains white space, such as a
    ///   trailing newline; the message does not include the key
    public S3Keys {
        if (accessKeyId.isEmpty()
                || secretAccessKey.isEmpty()
                || hasSpace(accessKeyId)
                || hasSpace(secretAccessKey)) {
            throw new IllegalArgumentException(
                    "the access key or secret key is empty or contains white space");
        }
    }

    private static boolean hasSpace(String key) {
        return key.chars().anyMatch(Character::isWhitespace);
    }

    @Override
    public String toString() {
        return "S3Keys[redacted]";
    }
}
