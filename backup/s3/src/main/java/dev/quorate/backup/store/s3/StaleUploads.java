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

/// Aborts the incomplete multipart uploads that crashed writers left in a cluster's folder. They
/// are invisible but still billed. Other folders are not touched, because the bucket may be shared.
final class StaleUploads {
    private static final Logger LOG = LoggerFactory.getLogger(StaleUploads.class);

    private final S3Bucket bucket;
    private final Duration abandonedAfter;
    private final AtomicBoolean swept = new AtomicBoolean();

    StaleUploads(S3Bucket bucket, Duration abandonedAfter) {
        this.bucket = bucket;
        this.abandonedAfter = abandonedAfter;
    }

    /// Runs once per opened store. Errors are only logged, so that they do not fail the write.
    ///
    /// @param name the object that is about to be written
    void sweepOnce(String name, Instant now) throws IOException {
        if (!swept.compareAndSet(false, true)) {
            return;
        }
        try {
            sweep(name.substring(0, name.indexOf('/') + 1), now);
            sweep(ConditionalPutProbe.NAME, now);
        } catch (OperatorException e) {
            LOG.atDebug().setCause(e).log("cannot clean up stale uploads");
        }
    }

    private void sweep(String namePrefix, Instant now) throws IOException {
        for (var upload : bucket.uploads(namePrefix)) {
            if (ours(upload, namePrefix) && upload.initiated().plus(abandonedAfter).isBefore(now)) {
                bucket.abortUpload(upload.key(), upload.uploadId());
            }
        }
    }

    /// Returns whether an upload is below the prefix, and has a name that Quorate writes. Some
    /// servers ignore the requested prefix.
    private boolean ours(MultipartUpload upload, String namePrefix) {
        if (namePrefix.isEmpty()
                || !upload.key().startsWith(bucket.key(namePrefix))
                || upload.initiated() == null) {
            return false;
        }
        var name = bucket.relative(upload.key());
        return name.equals(ConditionalPutProbe.NAME) || ObjectKey.ofListed(name).isPresent();
    }
}
