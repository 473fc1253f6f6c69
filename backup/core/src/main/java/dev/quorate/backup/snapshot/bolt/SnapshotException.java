package dev.quorate.backup.snapshot.bolt;

import java.io.IOException;

/// Thrown if a snapshot file cannot be read. The finding gives the cause and location.
public final class SnapshotException extends IOException {

    private final Corruption finding;

    SnapshotException(Corruption finding) {
        super(finding.toString());
        this.finding = finding;
    }

    public SnapshotException(Corruption.Kind kind, long offset, String detail) {
        this(new Corruption(kind, offset, detail));
    }

    public SnapshotException(Corruption.Kind kind, long offset, String detail, Throwable cause) {
        this(kind, offset, detail);
        initCause(cause);
    }

    public Corruption finding() {
        return finding;
    }
}
