package dev.quorate.backup.log.segment;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.collect.Comparators;

import dev.quorate.backup.format.WriterId;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/// Buffers the changes of the next segment in a local file, so that a revision of any size needs no
/// memory and a partial revision can be discarded.
///
/// The file need not survive a crash: changes that are not in a finalized segment are fetched from
/// etcd again. Finalized changes stay in the file until they are merged, because the archiver
/// cannot read encrypted segments.
public final class ActiveSegment implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final FileChannel file;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final SegmentEncryption encryption;
    private final LogPosition.Tracker chain;
    private final List<LeaseGrant> leases = new ArrayList<>();

    /// Detects corruption of the finalized changes, which may wait hours until they are merged.
    private final CRC32C finishedChecksum = new CRC32C();

    private LogPosition start;
    private Optional<SegmentWriter.Draft> unmerged = Optional.empty();
    private OptionalLong startDigest = OptionalLong.empty();
    private OptionalLong lastDigest = OptionalLong.empty();
    private long finishedBytes;
    private long completeBytes;
    private long writtenBytes;
    private long completeEvents;
    private int openEvents;
    private boolean open;
    private Instant notBefore = Instant.EPOCH;
    private Instant lastNotBefore = Instant.EPOCH;
    private Instant notAfter = Instant.EPOCH;

    private ActiveSegment(FileChannel file, LogPosition start, SegmentEncryption encryption) {
        this.file = file;
        this.start = start;
        this.encryption = encryption;
        this.chain = new LogPosition.Tracker(start, encryption.key());
    }

    /// Opens a buffer for unencrypted segments.
    public static ActiveSegment open(Path path, LogPosition start) throws IOException {
        return open(path, start, SegmentEncryption.NONE);
    }

    /// @param path the buffer file, which is replaced and gets mode 0600
    /// @param start the position before the first revision
    /// @param encryption the encryption settings, with the chain key of `start`
    public static ActiveSegment open(Path path, LogPosition start, SegmentEncryption encryption)
            throws IOException {
        var ownerOnly =
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        // Create a new file instead of truncating: a suspended process that lost its lock may still
        // have the old file open and resume writing.
        Files.deleteIfExists(path);
        return new ActiveSegment(
                FileChannel.open(path, Set.of(CREATE_NEW, READ, WRITE), ownerOnly),
                start,
                encryption);
    }

    /// Starts a revision, which must directly follow the previous one.
    public void begin(long revision) {
        if (open || revision != chain.revision() + 1) {
            throw new IllegalStateException(
                    "revision %d cannot follow %s".formatted(revision, position()));
        }
        open = true;
        openEvents = 0;
        chain.begin(revision);
    }

    /// Appends an event to the open revision.
    public void event(boolean deletion, byte[] keyValue) throws IOException {
        if (openEvents == 0) {
            reserve(1 + Long.BYTES).put(SegmentFormat.REVISION).putLong(chain.revision() + 1);
            writtenBytes += 1 + Long.BYTES;
        }
        chain.event(deletion, ByteBuffer.wrap(keyValue));
        reserve(1 + Integer.BYTES).put(SegmentFormat.eventTag(deletion)).putInt(keyValue.length);
        put(keyValue);
        writtenBytes += 1 + Integer.BYTES + keyValue.length;
        openEvents++;
    }

    /// Sets the keyspace digest at the current position. The segment must be empty, and each later
    /// revision must end with its digest.
    public void startDigests(long digest) {
        if (open || !empty()) {
            throw new IllegalStateException("the segment already has revisions without a digest");
        }
        startDigest = OptionalLong.of(digest);
        lastDigest = startDigest;
    }

    /// Completes the open revision, and records the keyspace digest after it.
    public void end(Instant earliest, Instant latest, long digest) throws IOException {
        reserve(1 + Long.BYTES).put(SegmentFormat.DIGEST).putLong(digest);
        writtenBytes += 1 + Long.BYTES;
        end(earliest, latest);
        lastDigest = OptionalLong.of(digest);
    }

    /// Completes the open revision.
    ///
    /// @param earliest the earliest possible commit time
    /// @param latest when the revision was received
    public void end(Instant earliest, Instant latest) throws IOException {
        if (!open || openEvents == 0) {
            throw new IllegalStateException("no open revision with events");
        }
        reserve(1 + Integer.BYTES + 2 * Long.BYTES)
                .put(SegmentFormat.REVISION_END)
                .putInt(openEvents)
                .putLong(SegmentFormat.micros(earliest))
                .putLong(SegmentFormat.micros(latest));
        writtenBytes += 1 + Integer.BYTES + 2 * Long.BYTES;
        if (completeEvents == 0) {
            notBefore = earliest;
            lastNotBefore = earliest;
        }
        // The footer must show a jump of the clock inside the segment.
        notBefore = Comparators.min(notBefore, Comparators.min(earliest, latest));
        lastNotBefore = Comparators.max(lastNotBefore, earliest);
        notAfter = latest;
        chain.end();
        open = false;
        completeBytes = writtenBytes;
        completeEvents += openEvents;
    }

    private ByteBuffer reserve(int bytes) throws IOException {
        if (buffer.remaining() < bytes) {
            flush();
        }
        return buffer;
    }

    private void put(byte[] bytes) throws IOException {
        if (bytes.length <= BUFFER_BYTES) {
            reserve(bytes.length).put(bytes);
        } else {
            flush();
            write(ByteBuffer.wrap(bytes));
        }
    }

    private void flush() throws IOException {
        write(buffer.flip());
        buffer.clear();
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            file.write(bytes);
        }
    }

    /// Discards the open revision, if any.
    public void abandon() throws IOException {
        if (open) {
            flush();
            file.truncate(completeBytes).position(completeBytes);
            writtenBytes = completeBytes;
            open = false;
        }
    }

    /// Adds a lease record to the next finalized segment.
    public void lease(LeaseGrant grant) {
        leases.add(grant);
    }

    /// Returns the position of the last complete revision.
    public LogPosition position() {
        return chain.position();
    }

    /// Returns the last complete revision.
    public long revision() {
        return chain.revision();
    }

    /// Returns the open revision, or 0 if there is none.
    public long openRevision() {
        return open ? chain.revision() + 1 : 0;
    }

    /// Returns the chain hash H(last - 1), or empty if no revision was added.
    public Optional<ChainHash> beforeLast() {
        return chain.beforeLast();
    }

    /// Returns whether no complete revision is waiting to be finalized.
    public boolean empty() {
        return completeEvents == 0;
    }

    /// Returns the size of the changes that are not finalized.
    public long bytes() {
        return writtenBytes - finishedBytes;
    }

    /// Returns the size of the finalized changes that are not merged.
    public long finishedBytes() {
        return finishedBytes;
    }

    /// The auth state, HashKV samples and writer to store in a segment's footer.
    public record FooterData(AuthState auth, List<HashKvSample> samples, WriterId writer) {
        public FooterData {
            samples = List.copyOf(samples);
        }

        /// Combines the newer auth state with as many samples as a segment can hold.
        FooterData and(FooterData next) {
            var all = Stream.concat(next.samples.stream(), samples.stream());
            return new FooterData(next.auth, all.limit(SegmentFormat.SAMPLES_MAX).toList(), writer);
        }
    }

    /// Writes all complete revisions to a durable segment file in the directory and starts a new
    /// segment. No revision may be open.
    public LocalSegment finish(Path directory, FooterData footerData, SigningKey key)
            throws IOException {
        if (open || empty()) {
            throw new IllegalStateException("the segment is empty or a revision is open");
        }
        flush();
        var draft =
                new SegmentWriter.Draft(
                        start,
                        position(),
                        chain.beforeLast().orElse(start.hash()),
                        completeEvents,
                        List.copyOf(leases),
                        notBefore,
                        lastNotBefore,
                        notAfter,
                        footerData,
                        startDigest,
                        lastDigest);
        var finished =
                new SegmentWriter(directory, key, encryption)
                        .write(
                                file,
                                finishedBytes,
                                completeBytes,
                                draft,
                                finishedChecksum,
                                OptionalLong.empty());
        unmerged = Optional.of(unmerged.map(before -> before.and(draft)).orElse(draft));
        start = position();
        startDigest = lastDigest;
        finishedBytes = completeBytes;
        completeEvents = 0;
        leases.clear();
        return finished;
    }

    /// Writes one additional segment that combines all segments finalized since the last merge.
    /// Call it only directly after finalizing a segment.
    public LocalSegment merge(Path directory, SigningKey key) throws IOException {
        if (open || !empty() || unmerged.isEmpty()) {
            throw new IllegalStateException(
                    "no finalized segments, or changes were added after the last one");
        }
        var merged =
                new SegmentWriter(directory, key, encryption)
                        .write(
                                file,
                                0,
                                finishedBytes,
                                unmerged.get(),
                                new CRC32C(),
                                OptionalLong.of(finishedChecksum.getValue()));
        discardFinished();
        return merged;
    }

    /// Discards the finalized changes without merging them. Call it only directly after finalizing
    /// a segment.
    public void discardFinished() throws IOException {
        if (open || !empty()) {
            throw new IllegalStateException("changes were added after the last finalized segment");
        }
        file.truncate(0).position(0);
        unmerged = Optional.empty();
        finishedChecksum.reset();
        finishedBytes = 0;
        completeBytes = 0;
        writtenBytes = 0;
    }

    @Override
    public void close() throws IOException {
        // Do not leave plaintext on disk.
        file.truncate(0);
        file.close();
    }
}
