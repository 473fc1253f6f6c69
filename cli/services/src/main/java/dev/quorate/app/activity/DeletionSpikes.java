package dev.quorate.app.activity;

import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Finds mass deletions in the minutes that [ActivityRecorder] has counted. Consecutive minutes are
/// one deletion, which is reported when its first minute has ended. Not thread-safe.
public final class DeletionSpikes {
    private static final int FORMAT = 1;
    private static final long EXCESS_MIN = 100;
    private static final int BASELINE_MINUTES = 30;

    /// Limits how late a deletion is reported, if the daemon or the cluster was down.
    private static final int DELAY_MINUTES_MAX = 60;

    /// The recorder writes the end of a minute within this time.
    private static final Duration RECORDING_DELAY = ActivityRecorder.INTERVAL.multipliedBy(2);

    private final MinuteFile minutes;
    private final RecordFile<Reported> file;
    private long checked;
    private long reported;

    /// @param minute the last minute of the last reported deletion
    record Reported(int format, long minute) {}

    /// A mass deletion.
    ///
    /// @param deletions all deletions of that minute
    /// @param firstRevision not later than the first deletion
    /// @param lastRevision the last of that minute, after which the deletion may have continued
    /// @param late whether the archiver was catching up, so that the deletions may be older
    public record Spike(
            Instant minute,
            long deletions,
            long remainingKeys,
            long firstRevision,
            long lastRevision,
            boolean late) {}

    /// Counts the keys that a cluster has now.
    public interface KeyCounter {
        long count() throws EtcdException, IOException, InterruptedException;
    }

    /// Receives each mass deletion once, unless it throws an exception.
    public interface Listener {
        void found(Spike spike) throws IOException;
    }

    public DeletionSpikes(StoredClusterState state) {
        this.minutes = MinuteFile.of(state);
        this.file =
                new RecordFile<>(
                        MinuteFile.directory(state).resolve("mass-deletion.json"), Reported.class);
    }

    /// Reports the mass deletions in the minutes that have ended since the last call. After a
    /// failure, the next call continues with the same minute.
    ///
    /// @param keys is asked only about a minute with many deletions
    public void check(Instant now, KeyCounter keys, Listener listener)
            throws EtcdException, IOException, InterruptedException {
        long last = MinuteFile.number(now.minus(RECORDING_DELAY)) - 1;
        if (last == checked) {
            return;
        }
        reported = Math.max(reported, file.readIfValid().map(Reported::minute).orElse(0L));
        // A clock that ran ahead must not hide later deletions.
        if (reported > last) {
            reported = 0;
        }
        long first = Math.max(Math.max(checked, reported), last - DELAY_MINUTES_MAX) + 1;
        for (Minute minute : minutes.read(first, last)) {
            if (minute.deletes() >= EXCESS_MIN) {
                check(minute, keys, listener);
            }
        }
        checked = last;
    }

    private void check(Minute minute, KeyCounter keys, Listener listener)
            throws EtcdException, IOException, InterruptedException {
        List<Minute> baseline = baseline(minute);
        long excess = minute.deletes() - routineDeletions(minute, baseline);
        if (excess < EXCESS_MIN) {
            return;
        }
        if (minute.number() != reported + 1) {
            long remaining = keys.count();
            if (excess * 10 < remaining + excess) {
                return;
            }
            listener.found(
                    new Spike(
                            minute.start(),
                            minute.deletes(),
                            remaining,
                            firstRevision(minute, baseline),
                            minute.lastRevision(),
                            minute.late() > 0));
        }
        reported = minute.number();
        file.write(new Reported(FORMAT, reported));
    }

    /// Returns the last earlier minutes in which changes were counted on time, newest first.
    private List<Minute> baseline(Minute minute) throws IOException {
        long reach = minute.late() > 0 ? MinuteRing.RETENTION.toMinutes() : BASELINE_MINUTES;
        return minutes.read(minute.number() - reach, minute.number() - 1).reversed().stream()
                .filter(each -> each.watched() && each.late() == 0)
                .limit(BASELINE_MINUTES)
                .toList();
    }

    /// Returns the deletions that the steady rate explains. An archiver that catches up counts
    /// those of its whole outage in one minute.
    private static long routineDeletions(Minute minute, List<Minute> baseline) {
        if (baseline.isEmpty()) {
            return 0;
        }
        long covered = minute.late() > 0 ? minute.number() - baseline.getFirst().number() : 1;
        return MinuteSpike.steadyRate(baseline, Minute::deletes) * covered;
    }

    /// Includes the minutes in which the deletion may have begun slowly.
    private long firstRevision(Minute minute, List<Minute> baseline) {
        var newestFirst = new ArrayList<>(List.of(minute));
        baseline.stream().filter(each -> each.number() > reported).forEach(newestFirst::add);
        return MinuteSpike.edge(newestFirst, minute, Minute::deletes).firstRevision();
    }
}
