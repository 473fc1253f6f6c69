package dev.quorate.backup.log.segment;

import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.backup.snapshot.mvcc.EncodedKeyValue;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Reads the revisions and events of one segment, holding one event in memory at a time. It
/// recomputes the hash chain and compares the result with the footer at the end.
///
/// ```
/// while (cursor.nextRevision()) {
///     while (cursor.nextEvent()) { ... cursor.keyValue() ... }
///     ... cursor.notAfter() ...
/// }
/// ```
public final class SegmentCursor implements AutoCloseable {
    private final Segment segment;
    private final ChainKey key;
    private final BodyBuffer body;
    private final Closeable source;
    private final LogPosition.Tracker chain;
    private final List<LeaseGrant> leases = new ArrayList<>();
    private final EncodedKeyValue event = new EncodedKeyValue();
    private OptionalLong digest = OptionalLong.empty();
    private long revision;
    private long events;
    private int eventsOfRevision;
    private boolean inRevision;
    private boolean ended;
    private boolean deletion;
    private Instant notBefore = Instant.EPOCH;
    private Instant notAfter = Instant.EPOCH;

    private SegmentCursor(Segment segment, ChainKey key, InputStream body, Closeable source) {
        this.segment = segment;
        this.key = key;
        this.body = new BodyBuffer(body, segment.bodyBytes(), key.keyed() ? 1 + ChainKey.BYTES : 0);
        this.source = source;
        this.chain =
                new LogPosition.Tracker(
                        new LogPosition(segment.lineage(), segment.first() - 1, segment.before()),
                        key);
    }

    /// @param key the chain key, already read from the body if the segment is encrypted
    /// @param source closed with the cursor
    static SegmentCursor over(Segment segment, ChainKey key, InputStream body, Closeable source) {
        return new SegmentCursor(segment, key, body, source);
    }

    /// Advances to the next revision, skipping any unread events.
    ///
    /// @return false at the end, after the content was verified against the footer
    public boolean nextRevision() throws IOException {
        while (inRevision) {
            nextEvent();
        }
        if (ended) {
            return false;
        }
        byte tag = tagAfterDigest();
        if (tag != SegmentFormat.REVISION) {
            finish(tag);
            return false;
        }
        revision = body.readLong();
        if (revision != chain.revision() + 1 || revision > segment.last()) {
            throw broken("revision %d follows %d".formatted(revision, chain.revision()));
        }
        chain.begin(revision);
        inRevision = true;
        eventsOfRevision = 0;
        return true;
    }

    /// Advances to the next event of the current revision.
    ///
    /// @return false after the last event, when the revision's timestamps become available
    public boolean nextEvent() throws IOException {
        if (!inRevision) {
            return false;
        }
        byte tag = tagAfterDigest();
        return switch (tag) {
            case SegmentFormat.PUT, SegmentFormat.DELETE -> event(tag == SegmentFormat.DELETE);
            case SegmentFormat.REVISION_END -> endRevision();
            default -> throw broken("unexpected record type %d within a revision".formatted(tag));
        };
    }

    private boolean event(boolean deleted) throws IOException {
        deletion = deleted;
        int length = body.readInt();
        if (length < 0 || length > Math.min(SegmentFormat.EVENT_BYTES_MAX, body.bytesLeft())) {
            throw broken("invalid event length %d".formatted(length));
        }
        body.read(length, event);
        chain.event(deletion, event.bytes());
        eventsOfRevision++;
        return true;
    }

    private boolean endRevision() throws IOException {
        int stated = body.readInt();
        if (stated != eventsOfRevision || stated == 0) {
            throw broken(
                    "revision %d has an event count of %d, expected %d"
                            .formatted(revision, eventsOfRevision, stated));
        }
        notBefore = SegmentFormat.time(body.readLong());
        notAfter = SegmentFormat.time(body.readLong());
        chain.end();
        events += eventsOfRevision;
        inRevision = false;
        return false;
    }

    private void finish(byte first) throws IOException {
        byte tag = first;
        while (tag == SegmentFormat.LEASE) {
            long lease = body.readLong();
            long seconds = body.readLong();
            var at = SegmentFormat.time(body.readLong());
            leases.add(
                    new LeaseGrant(
                            lease,
                            seconds > 0 ? OptionalLong.of(seconds) : OptionalLong.empty(),
                            at));
            tag = body.readByte();
        }
        if (tag != SegmentFormat.BODY_END || body.bytesLeft() != 0) {
            throw broken("unexpected record type %d at the end".formatted(tag));
        }
        var reached = chain.position();
        if (reached.revision() != segment.last()
                || !reached.hash().equals(segment.after())
                || events != segment.events()
                || leases.size() != segment.leases()) {
            throw broken(
                    "the body ends at %s with event count %d, but the footer says revision %d (%s) with %d"
                            .formatted(
                                    reached,
                                    events,
                                    segment.last(),
                                    segment.after(),
                                    segment.events()));
        }
        ended = true;
    }

    public long revision() {
        return revision;
    }

    /// Returns whether the current event is a deletion, for which only the key is meaningful.
    public boolean deletion() {
        return deletion;
    }

    /// Returns the `mvccpb.KeyValue` of the current event, until the cursor advances.
    public EncodedKeyValue event() {
        return event;
    }

    /// Returns a copy of [#event], as etcd encoded it.
    public byte[] keyValue() {
        return event.toArray();
    }

    /// Returns the earliest possible commit time of the revision. Valid after its last event.
    public Instant notBefore() {
        return notBefore;
    }

    /// Returns when the revision was received. Valid after its last event.
    public Instant notAfter() {
        return notAfter;
    }

    /// Returns the lease records. Valid after the last revision.
    public List<LeaseGrant> leases() {
        return List.copyOf(leases);
    }

    /// Returns the unmasked HashKV samples taken while the segment was written.
    public List<HashKvSample> samples() {
        return segment.encryption()
                .map(encryption ->
                        encryption.samples().stream()
                                .map(sample -> EncryptionHeader.masked(sample, key))
                                .toList())
                .orElse(segment.samples());
    }

    /// Returns the position of the last revision that was read completely.
    public LogPosition position() {
        return chain.position();
    }

    /// Returns the keyspace digest at [#position], if the archiver knew it. It is valid after the
    /// first call of [#nextRevision].
    public OptionalLong digest() {
        return digest;
    }

    private byte tagAfterDigest() throws IOException {
        byte tag = body.readByte();
        if (tag != SegmentFormat.DIGEST) {
            return tag;
        }
        digest = OptionalLong.of(body.readLong());
        return body.readByte();
    }

    private static SegmentException broken(String detail) {
        return new SegmentException(Kind.CHAIN_BROKEN, detail);
    }

    @Override
    public void close() throws IOException {
        try (source) {
            body.close();
        }
    }
}
