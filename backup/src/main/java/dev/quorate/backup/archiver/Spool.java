package dev.quorate.backup.archiver;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;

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
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Sealed segments on this machine that the store does not have yet, in their order. They survive a
/// crash: what is left is found again and published before anything newer.
final class Spool {
    private static final Logger LOG = LoggerFactory.getLogger(Spool.class);
    private static final String PARTIAL = ".partial";

    private final Path directory;
    private final String store;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<LocalSegment> waiting = new ArrayDeque<>();
    private final List<LocalSegment> aside = new ArrayList<>();
    private final Map<LocalSegment, List<LocalSegment>> parts = new HashMap<>();
    private long bytes;

    /// @param store identity of the one that they go to
    Spool(Path directory, String store) {
        this.directory = directory;
        this.store = store;
    }

    /// Where the segments of a lineage are sealed.
    Path of(LineageId lineage) throws IOException {
        return DurableFiles.directory(directory.resolve(lineage.text()));
    }

    Path tail() throws IOException {
        return DurableFiles.directory(directory).resolve("tail");
    }

    /// Finds what an earlier archiver left, and removes what it left half-written.
    ///
    /// @return what is whole, by lineage and revision
    List<LocalSegment> leftovers(VerifyingKey trusted) throws IOException {
        var found = new ArrayList<LocalSegment>();
        try (var lineages = Files.newDirectoryStream(DurableFiles.directory(directory))) {
            for (var lineage : lineages) {
                if (Files.isDirectory(lineage)) {
                    try (var files = Files.newDirectoryStream(lineage)) {
                        for (var file : files) {
                            leftover(lineage, file, trusted).ifPresent(found::add);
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
            return SegmentFile.sealed(
                    file, new LineageId(lineage.getFileName().toString()), trusted);
        } catch (SegmentException unusable) {
            LOG.atWarn().addKeyValue("file", file).log("spooled segment {}", unusable.getMessage());
            // The cluster is asked for its changes again; a newer Quorate may still read them here.
            if (unusable.kind() != Kind.TOO_NEW) {
                Files.delete(file);
            }
            return Optional.empty();
        } catch (IOException unread) {
            // One bad block must not keep all others from the store.
            LOG.atWarn()
                    .addKeyValue("file", file)
                    .log("spooled segment cannot be read: {}", unread.getMessage());
            return Optional.empty();
        }
    }

    /// Keeps one back that does not follow what is in the store, since what lay between is lost:
    /// published now, it would hide from the next archiver that something is missing. It is deleted
    /// when the archive has come past it.
    void setAside(LocalSegment sealed) {
        lock.lock();
        try {
            aside.add(sealed);
        } finally {
            lock.unlock();
        }
    }

    /// The archive will not come past them: they are all that there is of their revisions.
    void addSetAside() {
        lock.lock();
        try {
            aside.forEach(this::add);
            aside.clear();
        } finally {
            lock.unlock();
        }
    }

    void add(LocalSegment sealed) {
        lock.lock();
        try {
            waiting.add(sealed);
            bytes += sealed.bytes();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// One that holds all that some others hold.
    void addMerged(LocalSegment merged, List<LocalSegment> of) {
        lock.lock();
        try {
            parts.put(merged, of);
            add(merged);
        } finally {
            lock.unlock();
        }
    }

    /// Merged segments take the place of their parts where the store has none of these, and none is
    /// on its way there.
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

    /// The one that is to be published next, when there is one in time.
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

    /// The store has given it back.
    void published(LocalSegment next) throws IOException {
        ArchiveWatermark.add(directory, store, next);
    }

    /// How far the archive of a lineage had come in another store, when that was the last one to
    /// get anything from here; else 0.
    long storedElsewhere(LineageId lineage) throws IOException {
        return ArchiveWatermark.read(directory)
                .filter(mark -> mark.lineage().equals(lineage.text()) && !mark.isOf(store))
                .map(ArchiveWatermark::revision)
                .orElse(0L);
    }

    /// The store has it.
    void remove(LocalSegment published) throws IOException {
        lock.lock();
        try {
            drop(published);
            for (var old : List.copyOf(aside)) {
                if (old.lineage().equals(published.lineage()) && old.last() <= published.last()) {
                    Files.deleteIfExists(old.file());
                    aside.remove(old);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private void drop(LocalSegment sealed) throws IOException {
        Files.deleteIfExists(sealed.file());
        if (waiting.remove(sealed)) {
            bytes -= sealed.bytes();
        }
        changed.signalAll();
    }

    /// Waits until no more than so many bytes wait.
    ///
    /// @return whether that came about in time
    boolean awaitBelow(long most, Duration wait) throws InterruptedException {
        long left = wait.toNanos();
        lock.lockInterruptibly();
        try {
            while (bytes > most && left > 0) {
                left = changed.awaitNanos(left);
            }
            return bytes <= most;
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
