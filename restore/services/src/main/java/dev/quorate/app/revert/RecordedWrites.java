package dev.quorate.app.revert;

import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.restore.keys.LiveKeys;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;

/// Records the revisions of a revert's writes in the cluster's history, so that they can be taken
/// back.
final class RecordedWrites implements LiveKeys {
    /// An entry for each transaction would double the time, and flood the history.
    private static final Duration RECORD_INTERVAL = Duration.ofSeconds(1);

    private final LiveKeys live;
    private final Journal.Writer journal;
    private final LineageId lineage;
    private final InstantSource clock;
    private final SortedSet<Long> revisions = new TreeSet<>();
    private long keys;
    private Instant recordedAt = Instant.MIN;
    private volatile boolean exiting;
    private boolean finished;

    RecordedWrites(LiveKeys live, Journal.Writer journal, LineageId lineage, InstantSource clock) {
        this.live = live;
        this.journal = journal;
        this.lineage = lineage;
        this.clock = clock;
    }

    @Override
    public List<Optional<KeyClient.Value>> read(List<byte[]> names) throws InterruptedException {
        return live.read(names);
    }

    @Override
    public synchronized OptionalLong writeUnlessChanged(List<KeyClient.Write> writes)
            throws IOException, InterruptedException {
        awaitExit();
        OptionalLong revision = live.writeUnlessChanged(writes);
        if (revision.isPresent()) {
            revisions.add(revision.getAsLong());
            keys += writes.size();
            if (!clock.instant().isBefore(recordedAt.plus(RECORD_INTERVAL))) {
                record();
            }
        }
        return revision;
    }

    /// Records the remaining writes.
    synchronized void finish() throws IOException {
        finished = true;
        record();
    }

    /// Ends the operation after the current transaction, because the process is about to exit.
    void interrupt() throws IOException {
        exiting = true;
        synchronized (this) {
            if (!finished) {
                record();
                journal.end(JournalEntry.Outcome.INTERRUPTED, "interrupted", clock.instant());
            }
        }
    }

    /// A write after [#interrupt] would not be recorded, so the command waits for the end of the
    /// process.
    private void awaitExit() throws InterruptedException {
        while (exiting) {
            wait();
        }
    }

    private void record() throws IOException {
        if (revisions.isEmpty()) {
            return;
        }
        recordedAt = clock.instant();
        String noun = revisions.size() == 1 ? "revision " : "revisions ";
        journal.unplanned(
                JournalEntry.Type.DONE,
                "write " + Text.count(keys, "key"),
                noun + WrittenRevisions.text(revisions),
                WrittenRevisions.facts(lineage, revisions),
                recordedAt);
        revisions.clear();
        keys = 0;
    }
}
