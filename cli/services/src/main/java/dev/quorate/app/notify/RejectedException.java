package dev.quorate.app.notify;

import java.io.IOException;

/// Signals that a receiver has refused one notification, and may accept others.
public final class RejectedException extends IOException {
    private static final long serialVersionUID = 1;

    private final String summary;

    RejectedException(String summary) {
        super(summary);
        this.summary = summary;
    }

    /// @param output what a command has printed, which may contain its secrets
    RejectedException(String summary, String output) {
        super(summary + ": " + output);
        this.summary = summary;
    }

    /// Returns the cause without a command's output, for everyone who can read the status.
    public String summary() {
        return summary;
    }
}
