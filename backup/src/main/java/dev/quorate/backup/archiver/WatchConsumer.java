package dev.quorate.backup.archiver;

import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Hole;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stopped;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ActiveSegment.Surroundings;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.RevisionCheck;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.etcd.WatchStream.Message;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Takes what a watch says into the tail of the log, in whole revisions without a hole, and seals
/// segments on the way.
final class WatchConsumer {
    private static final Duration TICK = Duration.ofMillis(200);

    /// A cluster that goes on while its watch says nothing: the watch is dead, or etcd reads its
    /// history for it, which on a busy machine takes long and would begin anew with another watch.
    /// So patience grows until something is heard.
    private static final Duration SILENCE_LEAST = Duration.ofSeconds(60);

    private static final Duration SILENCE_MOST = Duration.ofMinutes(16);

    private static final Duration LEASE_WAIT = Duration.ofSeconds(1);

    /// Segments that reach this size together before there are many of them are long enough.
    private static final long MERGED_BYTES_MAX = 64L << 20;

    private static final int MERGED_LEAST = 8;

    private final ActiveSegment tail;
    private final Spool spool;
    private final Gate gate;
    private final ArchiveSettings settings;
    private final ArchiverProgress progress;
    private final LeaseTtlFetcher leases;
    private final SigningKey key;
    private final InstantSource clock;
    private final BooleanSupplier stopping;

    private final List<LocalSegment> unmerged = new ArrayList<>();
    private Instant earliest;
    private Optional<RevisionCheck> check = Optional.empty();
    private boolean checkHasEvents;
    private int openEvents;
    private long oldestNanos;
    private long heardNanos;
    private Duration silenceMax = SILENCE_LEAST;

    /// @param gate is passed before anything is deleted
    /// @param earliest a time before which none of the changes to come was made
    WatchConsumer(
            ActiveSegment tail,
            Spool spool,
            Gate gate,
            ArchiveSettings settings,
            ArchiverProgress progress,
            LeaseTtlFetcher leases,
            SigningKey key,
            InstantSource clock,
            BooleanSupplier stopping,
            Instant earliest) {
        this.tail = tail;
        this.spool = spool;
        this.gate = gate;
        this.settings = settings;
        this.progress = progress;
        this.leases = leases;
        this.key = key;
        this.clock = clock;
        this.stopping = stopping;
        this.earliest = earliest;
    }

    /// Follows until something ends it. What was received of a revision that is not whole is taken
    /// back.
    ///
    /// @param stream that begins after the tail's last revision, or with it when it is checked
    WatchOutcome follow(WatchStream stream, Optional<RevisionCheck> lastRevision)
            throws IOException, InterruptedException {
        check = lastRevision;
        checkHasEvents = false;
        heardNanos = System.nanoTime();
        try {
            while (true) {
                var ended = step(stream);
                if (ended.isPresent()) {
                    return ended.get();
                }
            }
        } catch (EtcdException lost) {
            return new Lost(String.valueOf(lost.getMessage()));
        } finally {
            tail.abandon();
        }
    }

    private Optional<WatchOutcome> step(WatchStream stream)
            throws EtcdException, IOException, InterruptedException {
        progress.throwFailure();
        if (stopping.getAsBoolean()) {
            return Optional.of(new Stopped());
        }
        var rollback = progress.rollback();
        if (rollback.isPresent()) {
            return Optional.of(new RolledBack(rollback.get()));
        }
        var message = stream.next(TICK);
        var ended = message.isPresent() ? take(message.get()) : silence();
        if (ended.isEmpty()) {
            sealWhenOld();
            // A single revision that is larger than the limit would be fetched for ever.
            if (spool.bytes() > 0 && spool.bytes() + tail.bytes() > settings.spoolBytesMax()) {
                return Optional.of(new SpoolFull());
            }
        }
        return ended;
    }

    /// A member whose disk hangs keeps its connections, and tells neither changes nor that there
    /// are any.
    private Optional<WatchOutcome> silence() {
        long now = System.nanoTime();
        var goesOn = progress.clusterRevision() > tail.revision();
        var answers = now - progress.lookedNanos() <= silenceMax.toNanos();
        if (now - heardNanos <= silenceMax.toNanos() || (!goesOn && answers)) {
            return Optional.empty();
        }
        var waited = silenceMax;
        silenceMax = SegmentUploader.min(silenceMax.multipliedBy(2), SILENCE_MOST);
        return Optional.of(
                new Lost(
                        "its watch has said nothing for %d s, and %s"
                                .formatted(
                                        waited.toSeconds(),
                                        goesOn ? "the cluster goes on" : "it answers nothing")));
    }

    private Optional<WatchOutcome> take(Message message) throws IOException, InterruptedException {
        heardNanos = System.nanoTime();
        silenceMax = SILENCE_LEAST;
        return switch (message) {
            case Message.Changed(var changes, var fragment) -> take(changes, fragment);
            case Message.Progress _ -> Optional.empty();
            case Message.Cancelled(var compactRevision, var reason) ->
                    Optional.of(
                            compactRevision > 0
                                    ? new Compacted(compactRevision)
                                    : new Lost("it ended the watch: " + reason));
        };
    }

    private Optional<WatchOutcome> take(List<Change> changes, boolean fragment)
            throws IOException, InterruptedException {
        var now = clock.instant();
        for (var change : changes) {
            if (change.revision() <= tail.revision()) {
                compare(change);
                continue;
            }
            if (!sameAsArchived()) {
                return Optional.of(another());
            }
            if (tail.openRevision() != change.revision()) {
                endRevision(now);
                if (change.revision() != tail.revision() + 1) {
                    return Optional.of(new Hole(tail.revision() + 1, change.revision()));
                }
                tail.begin(change.revision());
            }
            tail.event(change.deletion(), change.keyValue());
            leases.saw(change.lease());
            openEvents++;
        }
        // In a fragment the last revision may go on; after the last of them, all are whole.
        if (!fragment) {
            endRevision(now);
            if (!sameAsArchived()) {
                return Optional.of(another());
            }
        }
        return Optional.empty();
    }

    /// A change that is archived already: of the last revision, which is compared, or a duplicate.
    private void compare(Change change) {
        if (check.isPresent() && change.revision() == tail.revision()) {
            check.get().event(change.deletion(), change.keyValue());
            checkHasEvents = true;
        }
    }

    private boolean sameAsArchived() {
        var asked = check;
        check = Optional.empty();
        return asked.isEmpty() || !checkHasEvents || asked.get().same();
    }

    private RolledBack another() {
        return new RolledBack(
                "revision %d of the cluster is not the one that is archived"
                        .formatted(tail.revision()));
    }

    private void endRevision(Instant now) throws IOException, InterruptedException {
        if (tail.openRevision() == 0) {
            return;
        }
        if (tail.empty()) {
            oldestNanos = System.nanoTime();
        }
        earliest = progress.changeTimes.before(tail.openRevision()).orElse(earliest);
        tail.end(earliest.isAfter(now) ? now : earliest, now);
        progress.received(tail.revision(), openEvents);
        openEvents = 0;
        if (tail.bytes() >= settings.flushBytes()) {
            seal();
        }
    }

    /// Also to be called while nobody is followed: the last changes before a cluster is lost are
    /// those that are missed.
    void sealWhenOld() throws IOException, InterruptedException {
        if (!tail.empty()
                && tail.openRevision() == 0
                && System.nanoTime() - oldestNanos >= settings.flushEvery().toNanos()) {
            seal();
        }
    }

    /// Seals what there is, if there is anything.
    void seal() throws IOException, InterruptedException {
        if (tail.empty()) {
            return;
        }
        leases.take(LEASE_WAIT).forEach(tail::lease);
        var around = new Surroundings(progress.auth(), progress.takeMarks(tail.revision()));
        var sealed = tail.seal(spool.of(tail.position().lineage()), around, key);
        spool.add(sealed);
        unmerged.add(sealed);
        if (unmerged.size() >= settings.mergeSegments() || tail.sealedBytes() >= MERGED_BYTES_MAX) {
            merge();
        }
    }

    private void merge() throws IOException {
        if (unmerged.size() >= Math.min(MERGED_LEAST, settings.mergeSegments())) {
            var merged = tail.merge(spool.of(tail.position().lineage()), key);
            spool.addMerged(merged, List.copyOf(unmerged));
            gate.pass();
            spool.dropParts();
        } else {
            tail.forgetSealed();
        }
        unmerged.clear();
    }
}
