package dev.quorate.backup.encryption;

import java.io.IOException;

/// What is sealed cannot be opened.
public final class DecryptionException extends IOException {
    private static final long serialVersionUID = 1;

    private final Reason reason;

    /// Why not.
    public enum Reason {
        /// It is sealed for others.
        WRONG_IDENTITY,
        /// It is not what was sealed.
        DAMAGED
    }

    DecryptionException(Reason reason, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
