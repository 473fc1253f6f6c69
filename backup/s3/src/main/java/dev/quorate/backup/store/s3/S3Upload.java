package dev.quorate.backup.store.s3;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.remote.PartUpload;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.services.s3.model.CompletedPart;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/// Uploads one object: with one request if it fits in one part, and otherwise as a multipart
/// upload.
final class S3Upload implements PartUpload.Sender, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(S3Upload.class);

    private final S3Bucket bucket;
    private final String name;
    private final StaleUploads stale;
    private final PartUpload content;
    private final ConcurrentLinkedQueue<CompletedPart> sent = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytesSent = new AtomicLong();

    private volatile Optional<String> uploadId = Optional.empty();
    private boolean published;

    S3Upload(
            S3Bucket bucket,
            String name,
            StoreSettings settings,
            StaleUploads stale,
            long expectedBytes) {
        this.bucket = bucket;
        this.name = name;
        this.stale = stale;
        this.content = new PartUpload(this, settings, expectedBytes);
    }

    /// Returns the sink of the object's bytes.
    PartUpload content() {
        return content;
    }

    @Override
    public void begin() throws IOException {
        stale.sweepOnce(name, Instant.now());
        uploadId = Optional.of(bucket.beginUpload(name));
    }

    @Override
    public void send(int number, byte[] buffer, int length) throws IOException {
        sent.add(bucket.uploadPart(name, uploadId.orElseThrow(), number, buffer, length));
        bytesSent.addAndGet(length);
    }

    boolean isMultipart() {
        return uploadId.isPresent();
    }

    /// Asks the server to make the object visible.
    WriteOutcome publish(boolean ifAbsent) throws IOException {
        WriteOutcome outcome;
        if (isMultipart()) {
            outcome =
                    bucket.completeUpload(
                            name, uploadId.orElseThrow(), inOrder(), bytesSent.get(), ifAbsent);
        } else {
            ByteBuffer whole = content.buffered();
            outcome = bucket.put(name, whole.array(), whole.limit(), ifAbsent);
        }
        published = outcome == WriteOutcome.WRITTEN || outcome == WriteOutcome.GONE;
        return outcome;
    }

    private List<CompletedPart> inOrder() {
        return sent.stream().sorted(Comparator.comparing(CompletedPart::partNumber)).toList();
    }

    /// Aborts the upload unless it was published.
    @Override
    public void close() {
        // A part that arrives after the abort would be stored forever.
        content.close();
        if (published || uploadId.isEmpty()) {
            return;
        }
        boolean interrupted = Thread.interrupted();
        try {
            bucket.abortUpload(bucket.key(name), uploadId.get());
        } catch (IOException | RuntimeException e) {
            LOG.atDebug()
                    .addKeyValue("name", name)
                    .setCause(e)
                    .log("cannot abort upload; leaving it for later cleanup");
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
