package dev.quorate.backup.store.s3;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.ObjectKey;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.services.s3.model.MultipartUpload;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;

/// Aborts what crashed writers have left half uploaded of a cluster: invisible, but paid for.
/// Others may use the same bucket, so nothing beside its folder is touched.
final class StaleUploads {
    private static final Logger LOG = LoggerFactory.getLogger(StaleUploads.class);

    private final S3Bucket bucket;
    private final Duration abandonedAfter;
    private final AtomicBoolean swept = new AtomicBoolean();

    StaleUploads(S3Bucket bucket, Duration abandonedAfter) {
        this.bucket = bucket;
        this.abandonedAfter = abandonedAfter;
    }

    /// Once for each opened store. A server that does not let us is none of the writer's business.
    ///
    /// @param name that is about to be written
    void sweepOnce(String name, Instant now) throws IOException {
        if (!swept.compareAndSet(false, true)) {
            return;
        }
        try {
            sweep(name.substring(0, name.indexOf('/') + 1), now);
            sweep(ConditionalPutProbe.NAME, now);
        } catch (OperatorException e) {
            LOG.atDebug().setCause(e).log("stale uploads left alone");
        }
    }

    private void sweep(String beginning, Instant now) throws IOException {
        for (var upload : bucket.uploads(beginning)) {
            if (ours(upload, beginning) && upload.initiated().plus(abandonedAfter).isBefore(now)) {
                bucket.abortUpload(upload.key(), upload.uploadId());
            }
        }
    }

    /// Some servers list more than they were asked for.
    private boolean ours(MultipartUpload upload, String beginning) {
        if (beginning.isEmpty()
                || !upload.key().startsWith(bucket.key(beginning))
                || upload.initiated() == null) {
            return false;
        }
        var name = bucket.relative(upload.key());
        return name.equals(ConditionalPutProbe.NAME) || ObjectKey.ofListed(name).isPresent();
    }
}
