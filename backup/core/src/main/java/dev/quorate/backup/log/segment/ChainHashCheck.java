package dev.quorate.backup.log.segment;

import java.nio.ByteBuffer;

/// Recomputes the chain hash of an archived revision to check that the cluster still has the same
/// events for it.
public final class ChainHashCheck {
    private final RevisionDigest digest;
    private final ChainHash expected;

    /// @param before the chain hash of the preceding revision
    /// @param position the archived position of the revision
    public ChainHashCheck(ChainHash before, LogPosition position, ChainKey key) {
        this.digest = new RevisionDigest(before, key);
        this.expected = position.hash();
        digest.begin(position.revision());
    }

    public void event(boolean deletion, byte[] keyValue) {
        digest.event(deletion, ByteBuffer.wrap(keyValue));
    }

    /// Returns whether the events match the archive. Call it once, after the last event.
    public boolean same() {
        digest.end();
        return digest.hash().equals(expected);
    }
}
