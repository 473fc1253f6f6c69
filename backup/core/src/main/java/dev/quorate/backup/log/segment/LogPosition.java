package dev.quorate.backup.log.segment;

import dev.quorate.backup.format.LineageId;

import java.nio.ByteBuffer;
import java.util.Optional;

/// A position in a hash chain.
///
/// @param revision the last revision included; can be 0 only at the start of a chain
/// @param hash H(revision)
public record LogPosition(LineageId lineage, long revision, ChainHash hash) {
    /// Returns the start of an unencrypted chain, whose first change is the next revision.
    ///
    /// @param revision the revision of the base snapshot
    public static LogPosition start(LineageId lineage, long revision) {
        return start(lineage, revision, ChainKey.NONE);
    }

    /// Returns the start of a chain with the given key.
    public static LogPosition start(LineageId lineage, long revision, ChainKey key) {
        return new LogPosition(lineage, revision, ChainHash.start(lineage, revision, key));
    }

    @Override
    public String toString() {
        return "revision %d of lineage %s (%s)".formatted(revision, lineage, hash);
    }

    /// Advances a position one revision at a time.
    static final class Tracker {
        private final LineageId lineage;
        private final RevisionDigest digest;
        private long revision;

        Tracker(LogPosition start, ChainKey key) {
            this.lineage = start.lineage();
            this.revision = start.revision();
            this.digest = new RevisionDigest(start.hash(), key);
        }

        void begin(long next) {
            digest.begin(next);
        }

        void event(boolean deletion, ByteBuffer keyValue) {
            digest.event(deletion, keyValue);
        }

        void end() {
            digest.end();
            revision++;
        }

        Optional<ChainHash> beforeLast() {
            return digest.before();
        }

        LogPosition position() {
            return new LogPosition(lineage, revision, digest.hash());
        }

        long revision() {
            return revision;
        }
    }
}
