package dev.quorate.backup.archiver;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.CurrentSigner;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Uploads spooled segments in order, retrying indefinitely.
final class SegmentUploader {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentUploader.class);
    private static final Duration POLL = Duration.ofMinutes(1);
    private static final Duration BACKOFF_MIN = Duration.ofMillis(500);
    private static final Duration BACKOFF_MAX = Duration.ofSeconds(15);

    private final Spool spool;
    private final ChangeLog log;
    private final Gate gate;
    private final ArchiverProgress progress;

    SegmentUploader(Spool spool, ChangeLog log, Gate gate, ArchiverProgress progress) {
        this.spool = spool;
        this.log = log;
        this.gate = gate;
        this.progress = progress;
    }

    /// Runs until interrupted.
    void run() throws InterruptedException {
        var backoff = new Backoff(BACKOFF_MIN, BACKOFF_MAX);
        while (true) {
            if (next(POLL)) {
                backoff.reset();
            } else {
                Deadline.pause(backoff.next());
            }
        }
    }

    /// Uploads the next segment if one is available within `wait`.
    ///
    /// @return false if the upload must be retried
    boolean next(Duration wait) throws InterruptedException {
        var next = spool.first(wait);
        return next.isEmpty() || publish(next.get());
    }

    private boolean publish(LocalSegment next) throws InterruptedException {
        try {
            store(next);
            return true;
        } catch (OperatorException | IOException failure) {
            LOG.atDebug()
                    .addKeyValue("segment", next.name())
                    .setCause(failure)
                    .log("segment upload failed");
            if (failure instanceof OperatorException paused
                    && paused.code() == ErrorCode.CLUSTER_BUSY) {
                return false;
            }
            progress.uploadFailed(String.valueOf(failure.getMessage()));
            if (failure instanceof OperatorException refused
                    && refused.code() == ErrorCode.SPOOL_DAMAGED) {
                // Stop the archiver. The next run resumes from the intact segments.
                progress.fail(refused);
            }
            return false;
        }
    }

    /// Uploads a segment and leaves error handling to the caller.
    void store(LocalSegment next) throws IOException, InterruptedException {
        gate.pass();
        publishUnderCurrentKey(next);
        progress.published(next);
        try {
            spool.published(next);
        } catch (IOException full) {
            // The disk may be full. Deleting the segment frees space for the watermark.
            spool.remove(next);
            spool.published(next);
        }
        spool.remove(next);
    }

    /// Fails if a rotation may have missed the upload, so that the segment stays in the spool.
    private void publishUnderCurrentKey(LocalSegment next)
            throws IOException, InterruptedException {
        CurrentSigner current = spool.signer();
        Optional<SigningKey> successor = current.successorOf(next.segment().signer());
        VerifyingKey signer =
                successor.map(SigningKey::verifyingKey).orElse(next.segment().signer());
        current.require(signer);
        if (successor.isPresent()) {
            log.publishSignedBy(next, successor.get());
        } else {
            log.publish(next);
        }
        current.require(signer);
    }
}
