package dev.quorate.backup.format;

import java.io.IOException;

/// A store that answers does not give an object, or ends in the middle of it.
public final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1;

    UnreadableException(long atByte, Exception cause) {
        super("byte %d: %s".formatted(atByte, cause.getMessage()), cause);
    }
}
