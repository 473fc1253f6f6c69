package dev.quorate.backup.archiver;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.history.ContinuityRules;
import dev.quorate.backup.history.HistoryEvidence;
import dev.quorate.backup.history.MemberSnapshot;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.SnapshotDigests;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Compares the data of a member with a chain before the member may extend it, and starts the
/// chain's digests from that data. If no comparison is possible, archiving continues without one.
final class MemberCheck {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCheck.class);

    /// Each attempt may download the whole database.
    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(10);

    private static final int DOWNLOAD_FAILURES_MAX = 3;
    private static final int REST_FACTOR = 3;

    private final ArchiverSetup setup;
    private final ChainStart start;
    private final ActiveSegment active;
    private final ChainDigests digests;
    private final boolean encrypted;
    private Deadline nextAttempt = Deadline.EXPIRED;
    private int downloadFailures;

    /// A watch that keeps failing must not keep a member busy with snapshots.
    private final Map<Endpoint, Deadline> resting = new HashMap<>();

    MemberCheck(
            ArchiverSetup setup,
            ChainStart start,
            ActiveSegment active,
            ChainDigests digests,
            boolean encrypted) {
        this.setup = setup;
        this.start = start;
        this.active = active;
        this.digests = digests;
        this.encrypted = encrypted;
    }

    /// Returns whether the chain has no digests, and should try to get them now.
    boolean digestsDue() {
        return !digests.loaded() && nextAttempt.expired();
    }

    /// Returns the state at the end of the chain.
    RecordedState position() {
        var lineage = start.position().lineage();
        long revision = active.revision();
        if (!digests.loaded() && revision == start.position().revision()) {
            return start.state();
        }
        return RecordedState.ofArchive(
                lineage,
                revision,
                DigestKey.publish(revision, digests.current(), encrypted, setup.key()));
    }

    /// Returns the states that the member's data differs from. The active segment must be empty.
    ///
    /// @throws EtcdException if another member should be tried
    List<RecordedState> differences(Endpoint member) throws EtcdException, InterruptedException {
        if (!setup.watchClient().readable(member, active.revision(), setup.settings().timeout())) {
            nextAttempt = Deadline.after(RETRY_INTERVAL, setup.clock());
            return List.of();
        }
        setup.clock()
                .pause(
                        Duration.ofNanos(
                                Math.max(
                                        0,
                                        resting.getOrDefault(member, Deadline.EXPIRED)
                                                .remainingNanos())));
        var reading = Stopwatch.start(setup.clock());
        try (var snapshot =
                MemberSnapshot.take(
                        setup.etcd(), member, ScratchDirectory.at(setup.state().scratch()))) {
            downloadFailures = 0;
            return digests.loaded()
                    ? differing(compare(snapshot.file(), List.of(position())))
                    : load(snapshot.file());
        } catch (EtcdException unanswered) {
            if (++downloadFailures < DOWNLOAD_FAILURES_MAX) {
                throw unanswered;
            }
            return skip(member, String.valueOf(unanswered.getMessage()));
        } catch (IOException | OperatorException failed) {
            return skip(member, String.valueOf(failed.getMessage()));
        } finally {
            resting.put(
                    member,
                    Deadline.after(reading.elapsed().multipliedBy(REST_FACTOR), setup.clock()));
        }
    }

    private List<RecordedState> load(SnapshotFile file) throws IOException {
        var position = position();
        if (file.revision() < position.revision()) {
            return List.of(position);
        }
        if (file.state().compactRevision() > position.revision()) {
            throw new IOException("revision %d was compacted".formatted(position.revision()));
        }
        var results = new HashMap<>(compare(file, start.later()));
        try {
            digests.load(file, position.revision());
            results.put(position, digests.compare(position, new DigestKey(setup.key())));
            List<RecordedState> differing = differing(results);
            if (differing.isEmpty()) {
                active.startDigests(digests.current().orElseThrow());
                digests.accept();
            }
            return differing;
        } finally {
            if (digests.loadedRevision() == 0) {
                digests.close();
            }
        }
    }

    private Map<RecordedState, Agreement> compare(SnapshotFile file, List<RecordedState> states)
            throws IOException {
        return SnapshotDigests.compare(
                file, OptionalLong.empty(), states, new DigestKey(setup.key()));
    }

    /// Returns nothing if the member may extend the chain.
    private List<RecordedState> differing(Map<RecordedState, Agreement> results) {
        var evidence = HistoryEvidence.ofMember(start.position().lineage(), results);
        if (ContinuityRules.decide(evidence).continuity().opensLineage()) {
            return evidence.differing();
        }
        return List.of();
    }

    private List<RecordedState> skip(Endpoint member, String cause) {
        nextAttempt = Deadline.after(RETRY_INTERVAL, setup.clock());
        LOG.atWarn()
                .addKeyValue("cluster", setup.repository().cluster())
                .addKeyValue("member", member)
                .log(
                        "cannot compare the member's data with the archive, so new changes may stay"
                                + " unconfirmed: {}",
                        cause);
        return List.of();
    }
}
