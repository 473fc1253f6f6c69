package dev.quorate.backup.format;

import java.io.IOException;

/// Signals that a reachable store cannot return an object, or fails partway through it.
public final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1;

    UnreadableException(long atByte, Exception cause) {
        super("byte %d: %s".formatted(atByte, cause.getMessage()), cause);
    }
}
