package dev.quorate.restore.keys;

import dev.quorate.backup.snapshot.mvcc.KeyValue;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;

/// The place of one version of a key in the downloaded data. It stands in for the value, which may
/// be thousands of times as large, and is valid until the [StagedKeys] are closed.
public final class KeyPosition {
    private final MemorySegment encoded;

    KeyPosition(MemorySegment encoded) {
        this.encoded = encoded;
    }

    public BackupKey read() throws IOException {
        KeyValue pair = KeyValue.decode(encoded.toArray(ValueLayout.JAVA_BYTE));
        return new BackupKey(
                pair.key(),
                pair.value(),
                pair.createRevision(),
                pair.modRevision(),
                pair.version(),
                pair.lease());
    }

    /// Returns whether two versions have the same value.
    public boolean hasValueOf(KeyPosition other) throws IOException {
        // Most keys have not changed, and then need no copy.
        return encoded.equals(other.encoded)
                || encoded.mismatch(other.encoded) < 0
                || Arrays.equals(read().value(), other.read().value());
    }
}
