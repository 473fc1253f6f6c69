package dev.quorate.backup.format;

import java.io.IOException;

/// An object of the store that cannot be read as what it should be. The message says what is wrong
/// with it, without its key.
public final class DocumentException extends IOException {
    public DocumentException(String message) {
        super(message);
    }

    public DocumentException(String message, Throwable cause) {
        super(message, cause);
    }
}
