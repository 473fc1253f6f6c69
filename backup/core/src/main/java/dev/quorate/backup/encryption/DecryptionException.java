package dev.quorate.backup.encryption;

import java.io.IOException;

/// Reports that encrypted data cannot be decrypted.
public final class DecryptionException extends IOException {
    private static final long serialVersionUID = 1;

    private final Reason reason;

    /// The cause of the failure.
    public enum Reason {
        /// The data is encrypted for other recipients.
        WRONG_IDENTITY,
        /// The data is corrupt or was modified.
        CORRUPT
    }

    DecryptionException(Reason reason, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
