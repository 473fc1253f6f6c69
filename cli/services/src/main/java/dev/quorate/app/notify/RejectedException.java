package dev.quorate.app.notify;

import java.io.IOException;

/// Signals that a receiver has refused one notification, and may accept others.
public final class RejectedException extends IOException {
    private static final long serialVersionUID = 1;

    RejectedException(String message) {
        super(message);
    }
}
