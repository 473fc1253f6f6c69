package dev.quorate.backup.kubernetes;

/// Thrown if a stored value cannot be decrypted or decoded. The message gives the cause, and never
/// contains the object's data.
public final class UnreadableValueException extends Exception {
    /// The step that failed.
    public enum Kind {
        /// No available key decrypts the value.
        KEY,
        /// The key is in an external key management service.
        KMS,
        /// The plaintext cannot be decoded.
        ENCODING
    }

    private final Kind kind;

    UnreadableValueException(String reason) {
        this(Kind.ENCODING, reason);
    }

    UnreadableValueException(Kind kind, String reason) {
        // A drill can meet millions of such values, and no caller shows the stack.
        super(reason, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /// Returns the cause in lower case, without a final period.
    public String reason() {
        return String.valueOf(getMessage());
    }

    /// Returns the warning that names the object.
    public String warning(ResourceKey key) {
        return "cannot read %s: %s".formatted(key.text(), reason());
    }
}
