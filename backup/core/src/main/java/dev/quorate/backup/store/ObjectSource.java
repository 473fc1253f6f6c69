package dev.quorate.backup.store;

import java.io.IOException;
import java.io.OutputStream;

/// Writes the content of an object, once and sequentially.
///
/// The store publishes the object when this method returns, and publishes nothing if it throws.
/// Closing the stream has no effect, so a compressor that is closed during a failure cannot publish
/// a truncated object.
@FunctionalInterface
public interface ObjectSource {
    void writeTo(OutputStream out) throws IOException, InterruptedException;

    /// Returns roughly the most that [#writeTo] writes, or 0 if that is unknown. A remote store
    /// needs this for an object above 78 GiB, to choose the size of its parts.
    default long expectedBytes() {
        return 0;
    }

    /// Returns a source that announces its size.
    static ObjectSource sized(long expectedBytes, ObjectSource content) {
        return new ObjectSource() {
            @Override
            public void writeTo(OutputStream out) throws IOException, InterruptedException {
                content.writeTo(out);
            }

            @Override
            public long expectedBytes() {
                return expectedBytes;
            }
        };
    }

    static ObjectSource of(byte[] bytes) {
        return out -> out.write(bytes);
    }
}
