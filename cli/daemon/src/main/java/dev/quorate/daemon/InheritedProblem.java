package dev.quorate.daemon;

import dev.quorate.backup.status.ArchiverStatus;

import java.time.Duration;

/// Keeps the problem of the previous archiver until a new one has shown that it works. Otherwise
/// each retry of a permanent failure would look like a recovery.
final class InheritedProblem {
    private static final long PROBATION = Duration.ofSeconds(5).toNanos();

    private final String problem;
    private long streamingSince;
    private boolean works;

    InheritedProblem(String problem, long nanos) {
        this.problem = problem;
        this.streamingSince = nanos;
    }

    /// Returns whether the archiver has uploaded a segment, or has streamed for some seconds with
    /// nothing to upload.
    boolean observe(ArchiverStatus status, long nanos) {
        if (status.state() != ArchiverStatus.State.STREAMING) {
            streamingSince = nanos;
        }
        var idle = status.receivedRevision() <= status.archivedRevision();
        works |= status.uploads().segments() > 0 || (idle && nanos - streamingSince >= PROBATION);
        return works;
    }

    /// Returns the problem to publish, or an empty string.
    String problem(ArchiverStatus status) {
        return status.problem().orElse(works ? "" : problem);
    }
}
