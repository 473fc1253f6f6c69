package dev.quorate.app.top;

import dev.quorate.ErrorCode;
import dev.quorate.Interruption;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.MemberSnapshot;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Ranks the writes of a period from the backups, or those that a member has not compacted yet.
public final class TopService {
    private static final Duration DEFAULT_PERIOD = Duration.ofHours(1);

    /// A busy cluster is always a few seconds ahead of a healthy archive.
    private static final Duration LAG_MAX = Duration.ofSeconds(30);

    private final TopRequest request;

    public TopService(TopRequest request) {
        this.request = request;
    }

    /// Says why the backups lack the recent writes of the running cluster, if they do.
    public Optional<String> lag(TrustedHistory history, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            return lag(history, history.keys(transfer));
        }
    }

    private static Optional<String> lag(TrustedHistory history, KeyHistory keys)
            throws IOException, InterruptedException {
        Optional<TimelinePart> newest = keys.timeline().newest();
        Instant recently = history.clock().instant().minus(LAG_MAX);
        boolean archiving = !keys.catalog().segments().isEmpty();
        if (archiving && newest.filter(part -> part.notAfter().isAfter(recently)).isPresent()) {
            return Optional.empty();
        }
        long last = newest.map(TimelinePart::last).orElse(1L);
        Optional<Long> running = history.cluster().revision().map(LiveRevision::revision);
        if (running.isEmpty() || running.get() == last) {
            return Optional.empty();
        }
        return Optional.of(
                "%s, but the cluster is at revision %d".formatted(end(newest), running.get()));
    }

    private static String end(Optional<TimelinePart> newest) {
        return newest.map(part ->
                        "the backups end at revision %d (%s)"
                                .formatted(part.last(), Text.time(part.notAfter())))
                .orElse("the backups contain no changes");
    }

    /// Ranks the writes in the archive, and in the snapshots that fill its gaps.
    ///
    /// @param period without a start, the hour before its end or before the last change
    public TopReport ofBackups(
            TrustedHistory history, HistoryQuery period, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            KeyHistory keys = history.keys(transfer);
            Optional<TimelinePart> newest = keys.timeline().newest();
            Instant end = newest.map(TimelinePart::notAfter).orElse(history.clock().instant());
            HistoryQuery query = withStart(period, end).selecting(request.keys()).withValues();
            var reader = new PeriodCounter(query, request);
            keys.read(query, reader);
            if (newest.filter(query::endsWithin).isPresent()) {
                return reader.report(List.of());
            }
            Optional<String> lag = lag(history, keys);
            if (lag.isEmpty()) {
                laterWrites(history, newest).ifPresent(progress::note);
            }
            return reader.report(lag.stream().toList());
        }
    }

    private static Optional<String> laterWrites(
            TrustedHistory history, Optional<TimelinePart> newest)
            throws IOException, InterruptedException {
        Optional<LiveRevision> running = history.cluster().revision();
        if (running.isEmpty()) {
            return Optional.of("Later writes are not counted: " + end(newest));
        }
        long later = running.get().revision() - newest.map(TimelinePart::last).orElse(1L);
        if (later <= 0) {
            return Optional.empty();
        }
        return Optional.of(
                "Not counted: %s after revision %d, where the archive ends; --live includes them"
                        .formatted(
                                Text.count(later, "revision"), running.get().revision() - later));
    }

    /// A full database accepts no puts, so the hour before now may lack those that filled it.
    private static HistoryQuery withStart(HistoryQuery period, Instant lastChange) {
        boolean byRevision = period.firstRevision() > 0 || period.lastRevision() < Long.MAX_VALUE;
        if (byRevision || period.since().isAfter(Instant.MIN)) {
            return period;
        }
        Instant end = period.until().isBefore(lastChange) ? period.until() : lastChange;
        return period.times(end.minus(DEFAULT_PERIOD), period.until());
    }

    /// Ranks the revisions in a temporary snapshot of one member.
    public TopReport ofMember(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = progress.task("Reading a snapshot of one member");
                MemberSnapshot snapshot = MemberSnapshot.take(cluster)) {
            return ofSnapshot(snapshot.file());
        } catch (EtcdException failed) {
            throw ErrorCode.NO_SNAPSHOT.error(
                    "cannot get a snapshot of cluster %s: %s"
                            .formatted(cluster.name(), failed.getMessage()),
                    "Nothing was changed.",
                    Subcommand.CLUSTER_STATUS.on(cluster.name()),
                    failed);
        }
    }

    TopReport ofSnapshot(SnapshotFile snapshot) throws IOException {
        var counter = new WriteCounter(request);
        // Of the compacted revisions, only each key's last version is left.
        EntryCursor entries =
                snapshot.entriesFrom(Math.max(1, snapshot.state().compactRevision() + 1));
        while (entries.next()) {
            Interruption.check();
            if (!entries.bumpMark() && request.keys().contains(entries.key())) {
                counter.add(
                        entries.main(),
                        entries.key(),
                        entries.value(),
                        entries.tombstone(),
                        Instant.MIN);
            }
        }
        return counter.report("member", Instant.MIN, Instant.MAX, List.of());
    }
}
