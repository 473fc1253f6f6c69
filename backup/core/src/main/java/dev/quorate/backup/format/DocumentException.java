package dev.quorate.backup.format;

import java.io.IOException;

/// Signals that a stored document cannot be parsed or is invalid. The message does not include the
/// object key.
public final class DocumentException extends IOException {
    public DocumentException(String message) {
        super(message);
    }

    public DocumentException(String message, Throwable cause) {
        super(message, cause);
    }
}
