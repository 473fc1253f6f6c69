package dev.quorate.backup.archiver;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.MonotonicClock;

import java.time.Duration;

/// Decides when the [ChainAudit] lists the store.
final class AuditSchedule {
    /// The interval after a start, a failure or news. A fork takes up to two to reach both daemons.
    private static final Duration INTERVAL_MIN = Duration.ofSeconds(40);

    /// Leaves time for the comparison, so that another writer is found within five minutes.
    private static final Duration INTERVAL_MAX = Duration.ofSeconds(285);

    private final MonotonicClock clock;
    private final Backoff intervals = new Backoff(INTERVAL_MIN, INTERVAL_MAX);
    private Deadline earliest = Deadline.EXPIRED;
    private Deadline due = Deadline.EXPIRED;
    private long startedAtRevision;

    AuditSchedule(MonotonicClock clock) {
        this.clock = clock;
    }

    void makeDue() {
        due = Deadline.EXPIRED;
    }

    boolean isDue(long revision) {
        // Another writer's objects can be compared only with the digests that the chain remembers,
        // and a busy cluster passes those within the longest interval.
        boolean forgetsSoon = revision - startedAtRevision >= ChainDigests.REMEMBERED_REVISIONS / 2;
        return due.expired() || (forgetsSoon && earliest.expired());
    }

    void started(long revision) {
        startedAtRevision = revision;
        earliest = Deadline.after(INTERVAL_MIN, clock);
        due = earliest;
    }

    void succeeded(boolean withNews) {
        if (withNews) {
            intervals.reset();
        }
        due = new Deadline(earliest.since(), intervals.next());
    }
}
