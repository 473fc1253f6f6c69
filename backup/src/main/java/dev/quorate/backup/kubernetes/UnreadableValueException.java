package dev.quorate.backup.kubernetes;

/// A stored value cannot be decrypted or decoded. The message gives the cause, and never contains
/// the object's data.
public final class UnreadableValueException extends Exception {
    UnreadableValueException(String reason) {
        super(reason);
    }

    /// Returns the cause in lower case, without a final period.
    public String reason() {
        return String.valueOf(getMessage());
    }
}
