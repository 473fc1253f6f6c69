package dev.quorate.backup.archiver;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.CurrentSigner;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Queues finalized segments on the local disk until they are uploaded. Segments survive a crash
/// and are then uploaded before any newer ones.
final class Spool {
    private static final Logger LOG = LoggerFactory.getLogger(Spool.class);
    private static final String PARTIAL = ".partial";

    /// Room for the watch response that arrives before the next check. While uploads succeed, the
    /// spool may take this much even from the reserve, so that a disk that another program has
    /// filled does not stop archiving.
    private static final long WORKING_BYTES = 8L << 20;

    private final StoredClusterState state;
    private final Path directory;
    private final String store;
    private final CurrentSigner signer;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<LocalSegment> waiting = new ArrayDeque<>();
    private final List<LocalSegment> withheld = new ArrayList<>();
    private final Map<LocalSegment, List<LocalSegment>> parts = new HashMap<>();
    private final Set<LocalSegment> exposed = ConcurrentHashMap.newKeySet();
    private long bytes;

    /// @param store the ID of the destination store
    Spool(StoredClusterState state, String store) {
        this.state = state;
        this.directory = SpoolState.directory(state);
        this.store = store;
        this.signer = new CurrentSigner(state);
    }

    /// Returns the directory for the segments of a lineage.
    Path of(LineageId lineage) throws IOException {
        return DurableFiles.directory(directory.resolve(lineage.text()));
    }

    CurrentSigner signer() {
        return signer;
    }

    /// Returns the key that checks spooled files. Only this manager writes here, so the segments of
    /// a replaced key need no endorsement. They are signed again for their upload.
    static VerifyingKey localTrust(VerifyingKey current) {
        return current.succeeding(current.predecessors());
    }

    Path activeFile() throws IOException {
        return DurableFiles.directory(directory).resolve("tail");
    }

    /// Finds the segments that a previous run left behind and deletes partial files.
    ///
    /// @return the intact segments, sorted by lineage and revision
    List<LocalSegment> leftovers(VerifyingKey trusted) throws IOException {
        var found = new ArrayList<LocalSegment>();
        try (var lineages = Files.newDirectoryStream(DurableFiles.directory(directory))) {
            for (var lineage : lineages) {
                if (Files.isDirectory(lineage)) {
                    try (var files = Files.newDirectoryStream(lineage)) {
                        for (var file : files) {
                            leftover(lineage, file, localTrust(trusted)).ifPresent(found::add);
                        }
                    }
                }
            }
        }
        found.sort(
                Comparator.comparing(LocalSegment::lineage)
                        .thenComparingLong(LocalSegment::first)
                        .thenComparingLong(LocalSegment::last));
        return found;
    }

    private static Optional<LocalSegment> leftover(Path lineage, Path file, VerifyingKey trusted)
            throws IOException {
        if (file.getFileName().toString().endsWith(PARTIAL)) {
            Files.delete(file);
            return Optional.empty();
        }
        try {
            return SegmentFile.openSpooled(
                    file, new LineageId(lineage.getFileName().toString()), trusted);
        } catch (SegmentException unusable) {
            LOG.atWarn().addKeyValue("file", file).log("spooled segment {}", unusable.getMessage());
            // The changes are fetched from the cluster again. A file in a newer format is left for
            // a newer Quorate version.
            if (unusable.kind() != Kind.TOO_NEW) {
                Files.delete(file);
            }
            return Optional.empty();
        } catch (IOException unread) {
            // One bad disk block must not block the upload of the other segments.
            LOG.atWarn()
                    .addKeyValue("file", file)
                    .log("spooled segment cannot be read: {}", unread.getMessage());
            return Optional.empty();
        }
    }

    /// Withholds a segment whose predecessor is lost. Uploading it now would hide the missing
    /// revisions from the next run. It is deleted once the archive has passed it.
    void withhold(LocalSegment segment) {
        lock.lock();
        try {
            withheld.add(segment);
        } finally {
            lock.unlock();
        }
    }

    /// Withholds a segment for good if it lacks the repository's recipients, and returns whether it
    /// did.
    boolean withholdIfExposed(LocalSegment segment) throws IOException {
        if (new SettingsGate(state).admitsRecipients(segment.recipients())) {
            return false;
        }
        withholdForGood(segment);
        return true;
    }

    /// Withholds a segment that the store must never receive.
    void withholdForGood(LocalSegment segment) {
        exposed.add(segment);
        withhold(segment);
    }

    /// Queues the withheld segments, for use when their revisions cannot be fetched again.
    void releaseWithheld() {
        lock.lock();
        try {
            withheld.stream().filter(segment -> !exposed.contains(segment)).forEach(this::add);
            withheld.retainAll(exposed);
        } finally {
            lock.unlock();
        }
    }

    void add(LocalSegment segment) {
        lock.lock();
        try {
            waiting.add(segment);
            bytes += segment.bytes();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// Queues a merged segment and records its parts.
    void addMerged(LocalSegment merged, List<LocalSegment> of) {
        lock.lock();
        try {
            parts.put(merged, of);
            add(merged);
        } finally {
            lock.unlock();
        }
    }

    /// Drops the parts of each merged segment, provided that none of them is uploaded or being
    /// uploaded.
    void dropParts() throws IOException {
        lock.lock();
        try {
            for (var of : parts.values()) {
                if (waiting.containsAll(of) && !of.contains(waiting.getFirst())) {
                    for (var part : of) {
                        drop(part);
                    }
                }
            }
            parts.clear();
        } finally {
            lock.unlock();
        }
    }

    /// Returns the next segment to upload, waiting up to `wait` for one.
    Optional<LocalSegment> first(Duration wait) throws InterruptedException {
        long left = wait.toNanos();
        lock.lockInterruptibly();
        try {
            while (waiting.isEmpty() && left > 0) {
                left = changed.awaitNanos(left);
            }
            return Optional.ofNullable(waiting.peek());
        } finally {
            lock.unlock();
        }
    }

    /// Advances the watermark after a segment passed the read-back check.
    void published(LocalSegment next) throws IOException {
        ArchiveWatermark.add(state, store, next);
    }

    /// Returns the last uploaded revision of a lineage if the last upload went to another store,
    /// otherwise 0.
    long storedElsewhere(LineageId lineage) throws IOException {
        return ArchiveWatermark.read(state)
                .filter(watermark -> watermark.lineage().equals(lineage) && !watermark.isOf(store))
                .map(ArchiveWatermark::revision)
                .orElse(0L);
    }

    /// Deletes an uploaded segment and the withheld segments that it supersedes.
    void remove(LocalSegment published) throws IOException {
        lock.lock();
        try {
            drop(published);
            for (var old : List.copyOf(withheld)) {
                if (old.lineage().equals(published.lineage()) && old.last() <= published.last()) {
                    Files.deleteIfExists(old.file());
                    withheld.remove(old);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private void drop(LocalSegment segment) throws IOException {
        Files.deleteIfExists(segment.file());
        if (waiting.remove(segment)) {
            bytes -= segment.bytes();
        }
        changed.signalAll();
    }

    /// Returns why no more changes may be received. The spool stops early, because changes that it
    /// has received must still be finalized.
    ///
    /// @param unfinishedBytes the size of the changes that are not in a segment yet
    Optional<Problem> diskShortage(long unfinishedBytes, boolean uploadsFail) {
        if (!uploadsFail && bytes() + unfinishedBytes <= WORKING_BYTES) {
            return Optional.empty();
        }
        return DiskReserve.refusal(directory, unfinishedBytes + WORKING_BYTES)
                .map(Spool::cause)
                .map(Problem::new);
    }

    /// Describes a refusal with its remedy, because status shows only this text.
    static String cause(OperatorException refusal) {
        return "%s (%s)".formatted(refusal.problem(), refusal.remedy());
    }

    /// Returns whether the disk has clearly more room than when the spool stopped.
    ///
    /// @param discardedBytes the size of the partial revision that must be received again
    boolean canResume(long discardedBytes) {
        if (size() == 0 && discardedBytes <= WORKING_BYTES) {
            return true;
        }
        // The revision is on disk twice while it is finalized, and its end has not been seen yet.
        return hasRoom(3 * discardedBytes + WORKING_BYTES);
    }

    /// Returns whether the spool can write this many bytes and still receive changes.
    boolean hasRoom(long moreBytes) {
        return DiskReserve.hasRoom(directory, moreBytes + WORKING_BYTES);
    }

    /// Waits until the spool holds at most `maxBytes` bytes.
    ///
    /// @return false on timeout
    boolean awaitBelow(long maxBytes, Duration wait) throws InterruptedException {
        long left = wait.toNanos();
        lock.lockInterruptibly();
        try {
            while (bytes > maxBytes && left > 0) {
                left = changed.awaitNanos(left);
            }
            return bytes <= maxBytes;
        } finally {
            lock.unlock();
        }
    }

    long bytes() {
        lock.lock();
        try {
            return bytes;
        } finally {
            lock.unlock();
        }
    }

    int size() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }
}
