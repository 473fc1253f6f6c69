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

    static ObjectSource of(byte[] bytes) {
        return out -> out.write(bytes);
    }
}
