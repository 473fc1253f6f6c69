package dev.quorate.daemon;

/// The format of the daemon's log.
public enum LogFormat {
    /// Time, level and message, followed by `name=value` fields.
    TEXT,
    /// One JSON object per line.
    JSON
}
