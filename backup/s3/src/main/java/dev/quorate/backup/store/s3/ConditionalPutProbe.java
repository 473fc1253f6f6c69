package dev.quorate.backup.store.s3;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreCapabilities.ConditionalWrites;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.services.s3.model.CompletedPart;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/// Detects how a server handles conditional writes. It uses a small object with fixed content that
/// is never deleted, so it needs no delete permission and later probes take one call.
///
/// Servers are known to honor the condition, reject it, ignore it, or ignore it only when
/// completing a multipart upload.
final class ConditionalPutProbe {
    /// Starts with a dot, so it is not an [ObjectKey] and is never listed.
    static final String NAME = ".quorate-probe";

    private static final byte[] CONTENT =
            "Written by Quorate to test whether this store supports conditional writes.\n"
                    .getBytes(StandardCharsets.US_ASCII);

    private static final Logger LOG = LoggerFactory.getLogger(ConditionalPutProbe.class);

    private final S3Bucket bucket;
    private final ReentrantLock lock = new ReentrantLock();
    private Optional<ConditionalWrites> put = Optional.empty();
    private Optional<ConditionalWrites> multipart = Optional.empty();

    ConditionalPutProbe(S3Bucket bucket) {
        this.bucket = bucket;
    }

    ConditionalWrites ofPut() throws IOException {
        lock.lock();
        try {
            if (put.isEmpty()) {
                put = Optional.of(probePut());
            }
            return put.get();
        } finally {
            lock.unlock();
        }
    }

    ConditionalWrites ofMultipart() throws IOException {
        lock.lock();
        try {
            if (multipart.isEmpty()) {
                ensureObject(ofPut());
                multipart = Optional.of(probeMultipart());
            }
            return multipart.get();
        } finally {
            lock.unlock();
        }
    }

    /// Returns the results so far. A kind of write that was not probed counts as supported.
    StoreCapabilities found() {
        lock.lock();
        try {
            return new StoreCapabilities(
                    put.orElse(ConditionalWrites.HONORED),
                    multipart.orElse(ConditionalWrites.HONORED));
        } finally {
            lock.unlock();
        }
    }

    private ConditionalWrites probePut() throws IOException {
        var first = classify(bucket.put(NAME, CONTENT, CONTENT.length, true));
        // The write succeeded, so the object was absent or the condition was ignored. Now it
        // exists, so try again.
        return first == ConditionalWrites.IGNORED
                ? classify(bucket.put(NAME, CONTENT, CONTENT.length, true))
                : first;
    }

    /// Creates the probe's object if necessary. If the server rejects conditions, the single-part
    /// probe has not created the object.
    private void ensureObject(ConditionalWrites ofPut) throws IOException {
        if (ofPut == ConditionalWrites.REFUSED) {
            bucket.put(NAME, CONTENT, CONTENT.length, false);
        }
    }

    private ConditionalWrites probeMultipart() throws IOException {
        var id = bucket.beginUpload(NAME);
        var outcome = Optional.<WriteOutcome>empty();
        try {
            var part = bucket.uploadPart(NAME, id, 1, CONTENT, CONTENT.length);
            outcome = Optional.of(complete(id, part));
            return classify(outcome.get());
        } finally {
            if (outcome.filter(WriteOutcome.WRITTEN::equals).isEmpty()) {
                abort(id);
            }
        }
    }

    /// Aborts the probe's upload. A denial is ignored, because a user without abort permission can
    /// still write.
    private void abort(String id) throws IOException {
        try {
            bucket.abortUpload(bucket.key(NAME), id);
        } catch (OperatorException refused) {
            LOG.atDebug()
                    .setCause(refused)
                    .log("cannot abort probe upload; leaving it for later cleanup");
        }
    }

    private WriteOutcome complete(String id, CompletedPart part) throws IOException {
        return bucket.completeUpload(NAME, id, List.of(part), CONTENT.length, true);
    }

    private static ConditionalWrites classify(WriteOutcome outcome) {
        return switch (outcome) {
            case WRITTEN, GONE -> ConditionalWrites.IGNORED;
            case EXISTS, CONFLICT -> ConditionalWrites.HONORED;
            case UNSUPPORTED -> ConditionalWrites.REFUSED;
        };
    }
}
