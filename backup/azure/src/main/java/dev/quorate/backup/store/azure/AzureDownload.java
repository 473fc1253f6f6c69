package dev.quorate.backup.store.azure;

import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.azure.AzureContainer.Range;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Objects;

/// Streams one version of a blob, range by range. The first ranges are small, because many readers
/// want only a header. The SDK's own stream would download 4 MiB for each of them.
final class AzureDownload extends InputStream {
    static final int FIRST_RANGE_BYTES = 128 << 10;
    private static final int RANGE_BYTES_MAX = 8 << 20;
    private static final int GROWTH = 4;

    private final AzureContainer container;
    private final String name;
    private final String etag;
    private final Instant modified;
    private final long end;

    private ByteBuffer current;
    private long downloaded;

    AzureDownload(AzureContainer container, String name, long offset, Range first) {
        this.container = container;
        this.name = name;
        this.etag = first.etag();
        this.modified = first.modified();
        this.end = first.blobBytes();
        this.current = ByteBuffer.wrap(first.bytes());
        this.downloaded = offset + first.bytes().length;
    }

    /// Reads at most `length` bytes, with the time in the first response.
    DatedBytes readDated(int length) throws IOException {
        // The header has whole seconds.
        return new DatedBytes(readNBytes(length), modified.plusSeconds(1).minusNanos(1));
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? current.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, buffer.length);
        if (length == 0) {
            return 0;
        }
        if (!hasMore()) {
            return -1;
        }
        int count = Math.min(length, current.remaining());
        current.get(buffer, offset, count);
        return count;
    }

    private boolean hasMore() throws IOException {
        if (!current.hasRemaining() && downloaded < end) {
            int length =
                    Math.clamp(
                            (long) GROWTH * current.capacity(), FIRST_RANGE_BYTES, RANGE_BYTES_MAX);
            Range next =
                    container
                            .read(name, downloaded, length, etag)
                            .orElseThrow(() ->
                                    new EOFException(
                                            "the download of %s ended at byte %d of %d"
                                                    .formatted(name, downloaded, end)));
            current = ByteBuffer.wrap(next.bytes());
            downloaded += next.bytes().length;
        }
        return current.hasRemaining();
    }
}
