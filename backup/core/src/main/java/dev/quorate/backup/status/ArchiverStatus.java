package dev.quorate.backup.status;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.LocalSegment;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The progress of a running archiver. Counters start at zero when the archiver starts.
///
/// @param lineage empty until the store has been read
/// @param receivedRevision the last complete revision received from the cluster
/// @param archivedRevision the last revision that passed the read-back check
/// @param clusterRevision the cluster's revision at the last poll
/// @param currentAsOf all writes acknowledged before this time are in the store; empty if unknown
/// @param spooledSegments the number of segments waiting for upload
/// @param connections the number of watches opened
/// @param gaps the gaps recorded by this archiver
/// @param compactRevision the last observed compact revision, if any
/// @param forks the number of lineages started after a rollback
/// @param usersChanged whether an auth change is waiting for a snapshot
/// @param problem what is blocking the archiver, if anything
public record ArchiverStatus(
        State state,
        Optional<LineageId> lineage,
        long receivedRevision,
        long archivedRevision,
        long clusterRevision,
        Optional<Instant> currentAsOf,
        int spooledSegments,
        long spooledBytes,
        long receivedEvents,
        long connections,
        List<Gap> gaps,
        Optional<Long> compactRevision,
        long forks,
        Uploads uploads,
        boolean usersChanged,
        Optional<Problem> problem) {
    public ArchiverStatus {
        gaps = List.copyOf(gaps);
    }

    /// Upload counters.
    ///
    /// @param bytes the total size of the uploaded segments
    /// @param failures the number of failed attempts
    public record Uploads(long segments, long bytes, long failures) {
        public static final Uploads NONE = new Uploads(0, 0, 0);

        public Uploads and(LocalSegment segment) {
            return new Uploads(segments + 1, bytes + segment.bytes(), failures);
        }

        public Uploads andFailure() {
            return new Uploads(segments, bytes, failures + 1);
        }
    }

    /// The archiver's current activity.
    public enum State {
        /// Reading the store to find the resume point.
        STARTING("starting"),
        /// Looking for a member to watch.
        CONNECTING("connecting"),
        /// Receiving changes from a member.
        STREAMING("streaming"),
        /// Taking the base snapshot for a new chain.
        SNAPSHOTTING("snapshotting"),
        /// Paused until uploads free space in the spool.
        SPOOL_FULL("spool full"),
        STOPPED("stopped");
        // Stored in the heartbeat, so it must not depend on the constant's name.
        private final String text;

        State(String text) {
            this.text = text;
        }

        /// Returns the name that is displayed and stored.
        public String text() {
            return text;
        }
    }
}
