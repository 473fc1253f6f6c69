package dev.quorate.backup.store.s3;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.backup.store.DatedBytes;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/// Streams an object. If the connection breaks or ends early, the download resumes at the same
/// offset, provided that the object has not changed.
///
/// After one part, a large download continues with [S3Parts]. If a part fails, the download resumes
/// on one connection, so that an error is reported at the offset where it occurs.
final class S3Download extends InputStream {
    /// Receiving this much between two failures resets the failure count.
    private static final long PROGRESS_BYTES = 1 << 20;

    private static final Duration PAUSE_FIRST = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofHours(1);

    private final S3Bucket bucket;
    private final String name;
    private final @Nullable String version;
    private final int attempts;
    private final String etag;
    private final @Nullable Instant modified;
    private final long end;
    private ResponseInputStream<GetObjectResponse> current;
    private @Nullable S3Parts parts;
    private long position;
    private long positionOfFailure;
    private int failures;

    private S3Download(
            S3Bucket bucket,
            String name,
            @Nullable String version,
            int attempts,
            long offset,
            ResponseInputStream<GetObjectResponse> first) {
        this.bucket = bucket;
        this.name = name;
        this.version = version;
        this.attempts = attempts;
        this.current = first;
        this.position = offset;
        this.positionOfFailure = offset;
        this.etag = String.valueOf(first.response().eTag());
        this.modified = first.response().lastModified();
        this.end = offset + first.response().contentLength();
    }

    /// @param version null for the current version
    static S3Download open(
            S3Bucket bucket, String name, @Nullable String version, long offset, int attempts)
            throws IOException {
        var first = bucket.get(name, version, offset, 0);
        checkRange(first, offset, name);
        return new S3Download(bucket, name, version, attempts, offset, first);
    }

    /// Reads at most `length` bytes, with the time in the first response. A later response must
    /// have the same ETag.
    DatedBytes readDated(int length) throws IOException {
        if (modified == null) {
            throw new IOException(
                    "the server sent %s without a Last-Modified header".formatted(name));
        }
        // The header has whole seconds.
        return new DatedBytes(readNBytes(length), modified.plusSeconds(1).minusNanos(1));
    }

    /// Fails if the response does not start at the requested offset. Some servers return a
    /// different range than requested.
    private static void checkRange(
            ResponseInputStream<GetObjectResponse> response, long offset, String name)
            throws IOException {
        var range = Objects.requireNonNullElse(response.response().contentRange(), "");
        if (offset > 0 && !range.startsWith("bytes %d-".formatted(offset))) {
            response.abort();
            throw new IOException(
                    "cannot read %s from byte %d: the server returned range '%s'"
                            .formatted(name, offset, range));
        }
    }

    @Override
    public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, buffer.length);
        if (length == 0) {
            return 0;
        }
        while (position < end) {
            try (var _ = bucket.waiting()) {
                if (parts == null
                        && Math.min(position - positionOfFailure, end - position)
                                >= S3Parts.PART_BYTES) {
                    parts = S3Parts.tryOpen(this::readRange, position, end);
                    if (parts != null) {
                        current.abort();
                    }
                }
                var read =
                        parts == null
                                ? current.read(buffer, offset, length)
                                : parts.read(buffer, offset, length);
                if (read > 0) {
                    position += read;
                    return read;
                }
                throw new EOFException(
                        "the download of %s ended at byte %d of %d".formatted(name, position, end));
            } catch (AbortedException e) {
                throw S3Bucket.interruption(S3Operation.GET, e);
            } catch (IOException e) {
                resume(e);
            }
        }
        return -1;
    }

    private void readRange(long offset, byte[] buffer, int length) throws IOException {
        try (var range = request(offset, offset + length)) {
            if (range.readNBytes(buffer, 0, length) < length || range.read() >= 0) {
                range.abort();
                throw new IOException("wrong length of %s from byte %d".formatted(name, offset));
            }
        }
    }

    private void resume(IOException failure) throws IOException {
        closeParts();
        failures = position - positionOfFailure >= PROGRESS_BYTES ? 1 : failures + 1;
        positionOfFailure = position;
        current.abort();
        if (failures >= attempts) {
            throw failure;
        }
        Deadline.park(Backoff.doubled(PAUSE_FIRST, failures, PAUSE_MAX));
        if (Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        current = request(position, 0);
    }

    private ResponseInputStream<GetObjectResponse> request(long offset, long until)
            throws IOException {
        var response = bucket.get(name, version, offset, until);
        checkRange(response, offset, name);
        if (!etag.equals(String.valueOf(response.response().eTag()))) {
            response.abort();
            throw new IOException("%s was replaced during the download".formatted(name));
        }
        return response;
    }

    private void closeParts() {
        if (parts != null) {
            parts.close();
            parts = null;
        }
    }

    @Override
    public void close() throws IOException {
        if (parts != null || position < end) {
            closeParts();
            // Closing the stream would download the rest.
            current.abort();
            return;
        }
        try {
            current.close();
        } catch (AbortedException e) {
            throw S3Bucket.interruption(S3Operation.GET, e);
        }
    }
}
