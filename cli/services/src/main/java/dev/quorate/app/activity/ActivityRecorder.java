package dev.quorate.app.activity;

import dev.quorate.KeyText;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.activity.PrefixWrites.Count;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.PathDepth;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Counts a cluster's changes in memory, and periodically adds them and the database size to the
/// activity files. The archiver never waits for a file, and errors only leave minutes unknown.
public final class ActivityRecorder implements ChangeListener {
    /// How often to call [#record].
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ActivityRecorder.class);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final int PREFIXES_MAX = 2000;
    private static final int PREFIX_BYTES_MAX = 200;
    private static final ByteBuffer OTHER_KEYS = ByteBuffer.allocate(0);

    private final StoredClusterState state;
    private final InstantSource clock;
    private final Map<Long, Minute> minutes = new LinkedHashMap<>();
    private final Map<ByteBuffer, Count> prefixes = new HashMap<>();

    // The last counted change.
    private Optional<LineageId> lineage = Optional.empty();
    private long revision;
    private int index = Integer.MAX_VALUE;

    private Instant recordedAt;

    public ActivityRecorder(StoredClusterState state, InstantSource clock) {
        this.state = state;
        this.clock = clock;
        this.recordedAt = clock.instant();
        try {
            var last = MinuteFile.of(state).lastChanged();
            lineage = last.flatMap(Minute::lineage);
            revision = last.map(Minute::lastRevision).orElse(0L);
        } catch (IOException e) {
            LOG.debug("cannot read the activity of {}", state.name(), e);
        }
    }

    @Override
    public synchronized void received(
            LineageId in, Change change, int position, Instant notBefore) {
        if (lineage.equals(Optional.of(in))
                && (change.revision() < revision
                        || (change.revision() == revision && position <= index))) {
            return;
        }
        lineage = Optional.of(in);
        revision = change.revision();
        index = position;
        var now = clock.instant();
        var late = notBefore.plus(MINUTE).isBefore(now);
        int deletes = change.deletion() ? 1 : 0;
        add(
                new Minute(
                        MinuteFile.number(now),
                        true,
                        1 - deletes,
                        deletes,
                        late ? 1 : 0,
                        lineage,
                        revision,
                        revision,
                        0,
                        0));
        // The time of late changes was not observed, so they would inflate the rates.
        if (!late) {
            countPrefix(change);
        }
    }

    private void add(Minute minute) {
        minutes.merge(minute.number(), minute, Minute::and);
    }

    private void countPrefix(Change change) {
        try {
            var pair = KeyValue.decode(change.keyValue());
            var prefix = ByteBuffer.wrap(PathDepth.NATURAL.group(pair.key()));
            var fits =
                    prefix.capacity() <= PREFIX_BYTES_MAX
                            && (prefixes.size() < PREFIXES_MAX || prefixes.containsKey(prefix));
            double creates = pair.version() == 1 ? 1 : 0;
            var count =
                    change.deletion()
                            ? new Count(0, 1, 0, 0)
                            : new Count(
                                    1,
                                    0,
                                    (double) pair.key().length + pair.value().length,
                                    creates);
            prefixes.merge(fits ? prefix : OTHER_KEYS, count, Count::plus);
        } catch (IOException e) {
            LOG.debug("cannot decode revision {} of {}", change.revision(), state.name(), e);
        }
    }

    /// Writes what was observed since the last call. Only one thread at a time may call this.
    ///
    /// @param probe the last probe of the members
    /// @param watching whether the archiver is receiving changes
    public void record(Optional<ClusterView> probe, boolean watching) {
        var now = clock.instant();
        var elapsed = Duration.between(recordedAt, now).abs();
        recordedAt = now;
        var largest =
                probe.filter(view -> view.at().plus(MINUTE).isAfter(now)).stream()
                        .flatMap(view -> view.answers().stream())
                        .max(Comparator.comparingLong(Answered::dbSize));
        List<Minute> observed;
        var counts = new HashMap<String, Count>();
        synchronized (this) {
            if (watching || largest.isPresent()) {
                add(
                        Minute.observed(
                                MinuteFile.number(now),
                                watching,
                                largest.map(Answered::dbSize).orElse(0L),
                                largest.map(Answered::dbSizeInUse).orElse(0L)));
            }
            observed = List.copyOf(minutes.values());
            minutes.clear();
            prefixes.forEach((prefix, count) -> counts.put(KeyText.of(prefix.array()), count));
            prefixes.clear();
        }
        if (observed.isEmpty()) {
            return;
        }
        try {
            MinuteFile.of(state).add(observed);
            if (watching || !counts.isEmpty()) {
                var file = PrefixWrites.file(state);
                var covered = elapsed.compareTo(MINUTE) < 0 ? elapsed : MINUTE;
                file.writeWithoutSync(
                        file.readIfValid().orElse(PrefixWrites.NONE).plus(counts, covered, now));
            }
        } catch (IOException e) {
            LOG.debug("cannot record the activity of {}", state.name(), e);
        }
    }
}
