package dev.quorate.backup.archiver;

import dev.quorate.Backoff;
import dev.quorate.Clock;
import dev.quorate.Deadline;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.Skipped;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stalled;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ActiveSegment.FooterData;
import dev.quorate.backup.log.segment.ChainHashCheck;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.etcd.WatchStream.Message;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Appends watch events to the active segment as complete, contiguous revisions, and finalizes
/// segments when they are due.
final class WatchConsumer {
    private static final Duration TICK = Duration.ofMillis(200);

    /// The tick while no segment waits to be finalized. A message ends a tick early.
    private static final Duration IDLE_TICK = Duration.ofSeconds(1);

    /// The initial timeout for a silent watch while the cluster advances. The watch may be dead, or
    /// etcd may still be reading its history, which is slow on a busy machine and restarts with
    /// each new watch. The timeout therefore doubles until a message arrives.
    private static final Duration SILENCE_MIN = Duration.ofSeconds(60);

    private static final Duration SILENCE_LIMIT = Duration.ofMinutes(16);

    /// How long open watches may fail to advance before a warning, and before a snapshot replaces
    /// them. etcd needs time quadratic in the number of events to split one revision into fragments
    /// (`api/v3rpc/watch.go`, sendFragments), and starts over with each watch.
    private static final Duration STALL_WARNING = Duration.ofMinutes(1);

    private static final Duration STALL_MAX = Duration.ofMinutes(3);

    /// A longer step means that the process was paused or the clock jumped.
    private static final Duration STEP_MAX = Duration.ofSeconds(10);

    private static final Duration LEASE_WAIT = Duration.ofSeconds(1);

    /// The size at which segments are merged early, or left unmerged if there are only a few.
    private static final long MERGED_BYTES_MAX = 64L << 20;

    private static final int MERGE_PARTS_MIN = 8;

    private final ActiveSegment active;
    private final Spool spool;
    private final Gate gate;
    private final ArchiveSettings settings;
    private final ArchiverProgress progress;
    private final LeaseTtlFetcher leases;
    private final SigningKey key;
    private final Clock clock;
    private final WriterId writer;
    private final ChainDigests digests;
    private final Supplier<Optional<WatchOutcome>> interruption;
    private final ChangeListener listener;
    private final LineageId lineage;

    private final List<LocalSegment> unmerged = new ArrayList<>();
    private Instant earliest;
    private Optional<ChainHashCheck> check = Optional.empty();
    private boolean checkHasEvents;
    private int openEvents;
    private Deadline flushDue = Deadline.EXPIRED;
    private Stopwatch sinceHeard;
    private final Backoff silenceMax = new Backoff(SILENCE_MIN, SILENCE_LIMIT);
    private Duration stalled = Duration.ZERO;

    /// @param interruption says why the watch must end, if it must
    /// @param earliest a lower bound for the commit time of all later changes
    WatchConsumer(
            ArchiverSetup setup,
            ActiveSegment active,
            ChainDigests digests,
            Spool spool,
            ArchiverProgress progress,
            LeaseTtlFetcher leases,
            Supplier<Optional<WatchOutcome>> interruption,
            Instant earliest,
            ChangeListener listener) {
        this.listener = listener;
        this.lineage = active.position().lineage();
        this.active = active;
        this.sinceHeard = Stopwatch.start(setup.clock());
        this.digests = digests;
        this.spool = spool;
        this.gate = setup.gate();
        this.settings = setup.settings();
        this.progress = progress;
        this.leases = leases;
        this.key = setup.key();
        this.writer = setup.writer();
        this.clock = setup.clock();
        this.interruption = interruption;
        this.earliest = earliest;
    }

    /// Consumes the stream until it ends or must be abandoned. A partially received revision is
    /// discarded.
    ///
    /// @param stream starts at the last archived revision, which `lastRevision` checks
    WatchOutcome follow(WatchStream stream, ChainHashCheck lastRevision)
            throws IOException, InterruptedException {
        check = Optional.of(lastRevision);
        return consume(stream);
    }

    /// Follows a stream that does not repeat the last archived revision.
    WatchOutcome follow(WatchStream stream) throws IOException, InterruptedException {
        check = Optional.empty();
        return consume(stream);
    }

    private WatchOutcome consume(WatchStream stream) throws IOException, InterruptedException {
        checkHasEvents = false;
        sinceHeard = Stopwatch.start(clock);
        try {
            while (true) {
                var ended = step(stream);
                if (ended.isPresent()) {
                    return ended.get();
                }
            }
        } catch (EtcdException lost) {
            // Every later watch would get the same response.
            if (lost.kind() == EtcdException.Kind.TOO_LARGE) {
                progress.problem(String.valueOf(lost.getMessage()));
                return new Stalled(String.valueOf(lost.getMessage()));
            }
            return Lost.of(lost);
        } finally {
            active.abandon();
            digests.abandonRevision();
        }
    }

    private Optional<WatchOutcome> step(WatchStream stream)
            throws EtcdException, IOException, InterruptedException {
        progress.throwFailure();
        var interrupted = interruption.get();
        if (interrupted.isPresent()) {
            return interrupted;
        }
        var begun = clock.instant();
        long before = active.revision();
        var message = stream.next(active.empty() ? IDLE_TICK : TICK);
        var ended = message.isPresent() ? take(message.get()) : silence();
        if (active.revision() > before || progress.clusterRevision() <= before) {
            stalled = Duration.ZERO;
            progress.notStalled();
        } else if (ended.isEmpty()) {
            ended = stall(Duration.between(begun, clock.instant()).abs());
        }
        if (ended.isEmpty()) {
            flushIfDue();
            return spoolFull();
        }
        return ended;
    }

    private Optional<WatchOutcome> spoolFull() {
        long discardedBytes = active.openRevision() == 0 ? 0 : active.bytes();
        // Pause only if the spool is not empty, or a revision larger than the limit would be
        // fetched forever.
        if (spool.bytes() > 0 && spool.bytes() + active.bytes() > settings.spoolBytesMax()) {
            var cause = "the spool has reached its limit of " + Text.size(settings.spoolBytesMax());
            return Optional.of(new SpoolFull(cause, discardedBytes));
        }
        return spool.diskShortage(active.bytes(), progress.uploadsFail())
                .map(cause -> new SpoolFull(cause.text(), discardedBytes));
    }

    /// Adds up the time without progress over all watches of this chain.
    private Optional<WatchOutcome> stall(Duration step) {
        stalled = stalled.plus(step.compareTo(STEP_MAX) < 0 ? step : STEP_MAX);
        if (stalled.compareTo(STALL_WARNING) < 0) {
            return Optional.empty();
        }
        var reason =
                "the watch is open, but has not advanced past revision %d"
                        .formatted(active.revision());
        progress.stalled(
                "%s for more than %s; after %s, archiving continues from a new snapshot"
                        .formatted(reason, Text.age(STALL_WARNING), Text.age(STALL_MAX)));
        return stalled.compareTo(STALL_MAX) < 0
                ? Optional.empty()
                : Optional.of(new Stalled(reason));
    }

    /// Detects a silent watch. A member with a hung disk keeps its connections open but reports
    /// neither events nor a new revision.
    private Optional<WatchOutcome> silence() {

        var advancing = progress.clusterRevision() > active.revision();
        var answers = !progress.sincePoll().reached(silenceMax.current());
        if (!sinceHeard.reached(silenceMax.current()) || (!advancing && answers)) {
            return Optional.empty();
        }
        var waited = silenceMax.next();
        return Optional.of(
                new Lost(
                        "the watch has been silent for %s, and %s"
                                .formatted(
                                        Text.duration(waited),
                                        advancing
                                                ? "the cluster revision is advancing"
                                                : "the member is not responding"),
                        false));
    }

    private Optional<WatchOutcome> take(Message message) throws IOException, InterruptedException {
        sinceHeard = Stopwatch.start(clock);
        silenceMax.reset();
        return switch (message) {
            case Message.Changed(var changes, var fragment) -> take(changes, fragment);
            case Message.Reopen _ -> Optional.of(new WatchOutcome.Reopen());
            case Message.Progress _ -> Optional.empty();
            case Message.Canceled(var compactRevision, var reason) ->
                    Optional.of(
                            compactRevision > 0
                                    ? new Compacted(compactRevision)
                                    : new Lost("the member canceled the watch: " + reason, true));
        };
    }

    private Optional<WatchOutcome> take(List<Change> changes, boolean fragment)
            throws IOException, InterruptedException {
        var now = clock.instant();
        for (var change : changes) {
            if (change.revision() <= active.revision()) {
                compare(change);
                continue;
            }
            if (!sameAsArchived()) {
                return Optional.of(historyMismatch());
            }
            if (active.openRevision() != change.revision()) {
                endRevision(now);
                if (change.revision() != active.revision() + 1) {
                    return Optional.of(new Skipped(active.revision() + 1, change.revision()));
                }
                active.begin(change.revision());
                openEvents = 0;
                earliest = progress.changeTimes.before(change.revision()).orElse(earliest);
            }
            active.event(change.deletion(), change.keyValue());
            digests.event(change);
            leases.observe(change.lease());
            listener.received(lineage, change, openEvents++, earliest);
        }
        // A revision can continue in the next fragment. All revisions are complete after the last
        // fragment.
        if (!fragment) {
            endRevision(now);
            if (!sameAsArchived()) {
                return Optional.of(historyMismatch());
            }
        }
        return Optional.empty();
    }

    /// Handles an event that is already archived: compares it if it belongs to the last revision,
    /// otherwise ignores it.
    private void compare(Change change) {
        if (check.isPresent() && change.revision() == active.revision()) {
            check.get().event(change.deletion(), change.keyValue());
            checkHasEvents = true;
        }
    }

    private boolean sameAsArchived() {
        var asked = check;
        check = Optional.empty();
        return asked.isEmpty() || !checkHasEvents || asked.get().same();
    }

    private RolledBack historyMismatch() {
        return new RolledBack(
                "revision %d in the cluster differs from the archive".formatted(active.revision()));
    }

    private void endRevision(Instant received) throws IOException, InterruptedException {
        if (active.openRevision() == 0) {
            return;
        }
        if (active.empty()) {
            flushDue = Deadline.after(settings.flushEvery(), clock);
        }
        earliest = progress.changeTimes.before(active.openRevision()).orElse(earliest);
        // The polls continue while the watch lags, as after a large deletion or during a merge.
        Instant latest =
                progress.changeTimes
                        .seenAt(active.openRevision())
                        .filter(received::isAfter)
                        .orElse(received);
        // After a jump back, the times stay in the wrong order, which is the record of that jump.
        var notBefore =
                earliest.isAfter(latest) && !Clock.wasSet(earliest, latest) ? latest : earliest;
        digests.endRevision(active.openRevision());
        if (digests.loaded()) {
            active.end(notBefore, latest, digests.current().orElseThrow());
        } else {
            active.end(notBefore, latest);
        }
        progress.received(active.revision(), openEvents);
        if (active.bytes() >= settings.flushBytes()) {
            flush();
        }
    }

    /// Finalizes the segment if the flush interval has passed. Call it while disconnected too,
    /// because the last changes before a cluster is lost matter most.
    void flushIfDue() throws IOException, InterruptedException {
        if (!active.empty() && active.openRevision() == 0 && flushDue.expired()) {
            flush();
        }
    }

    /// Finalizes the active segment unless it is empty.
    void flush() throws IOException, InterruptedException {
        if (active.empty()) {
            return;
        }
        leases.take(LEASE_WAIT).forEach(active::lease);
        var footerData =
                new FooterData(progress.auth(), progress.takeSamples(active.revision()), writer);
        var finished = active.finish(spool.of(active.position().lineage()), footerData, key);
        spool.add(finished);
        unmerged.add(finished);
        if (unmerged.size() >= settings.mergeSegments()
                || active.finishedBytes() >= MERGED_BYTES_MAX
                || !hasRoomToMerge()) {
            merge();
        }
    }

    /// Finalizes and merges everything, so that no segment has both earlier and later changes.
    void cut() throws IOException, InterruptedException {
        flush();
        merge();
    }

    /// Returns whether the spool has room to merge the finalized changes. Merging only saves
    /// requests. Without it, the finalized changes leave the buffer at once.
    private boolean hasRoomToMerge() {
        return spool.hasRoom(active.finishedBytes());
    }

    private void merge() throws IOException {
        if (unmerged.size() >= Math.min(MERGE_PARTS_MIN, settings.mergeSegments())
                && hasRoomToMerge()) {
            var merged = active.merge(spool.of(active.position().lineage()), key);
            spool.addMerged(merged, List.copyOf(unmerged));
            gate.pass();
            spool.dropParts();
        } else {
            active.discardFinished();
        }
        unmerged.clear();
    }
}
