package dev.quorate.backup.archiver;

import dev.quorate.Backoff;
import dev.quorate.Clock;
import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.SettledClock;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Periodically polls the cluster for its revision, auth state and HashKV, alongside the watch.
final class ClusterSampler {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSampler.class);
    private static final Duration AUTH_EVERY = Duration.ofSeconds(30);

    /// HashKV takes seconds on a large database.
    private static final Duration HASH_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration STALL_TIMEOUT = Duration.ofMillis(500);

    /// Two followers at the same revision are enough to detect that one is corrupt.
    private static final int SAMPLED_MEMBERS = 2;

    private final WatchClient changes;
    private final Etcd etcd;
    private final WatchSources sources;
    private final AuthChangeSnapshots users;
    private final PendingBase pendingBase;
    private final ArchiveSettings settings;
    private final ArchiverProgress progress;
    private final InstantSource clock;
    private final SettledClock settledClock;
    private volatile List<Endpoint> members = List.of();
    private volatile boolean polling;

    ClusterSampler(
            WatchClient changes,
            Etcd etcd,
            WatchSources sources,
            AuthChangeSnapshots users,
            PendingBase pendingBase,
            ArchiveSettings settings,
            ArchiverProgress progress,
            Clock clock) {
        this.changes = changes;
        this.etcd = etcd;
        this.sources = sources;
        this.users = users;
        this.pendingBase = pendingBase;
        this.settings = settings;
        this.progress = progress;
        this.clock = clock;
        this.settledClock = new SettledClock(clock);
    }

    /// Polls the revision until interrupted.
    void run() throws InterruptedException {
        repeat(Duration.ZERO, Duration.ZERO, this::pollRevision);
    }

    /// Sets the members that [#runForStalls] may ask.
    void know(List<Endpoint> healthy) {
        members = List.copyOf(healthy);
    }

    /// Reads the revision from another member while a poll is waiting, until interrupted. A member
    /// applies nothing during a HashKV or a defragmentation. That takes seconds on a large
    /// database, and the others keep committing changes whose times would be unknown.
    void runForStalls() throws InterruptedException {
        repeat(Duration.ZERO, Duration.ZERO, this::markTimeDuringStall);
    }

    private void markTimeDuringStall(Endpoint watched) throws InterruptedException {
        // The leader is the last member, and the least likely to be hashed.
        for (Endpoint other : members.reversed()) {
            if (!polling || other.equals(watched)) {
                continue;
            }
            try {
                markTime(other, STALL_TIMEOUT);
                return;
            } catch (EtcdException unanswered) {
                LOG.atDebug().setCause(unanswered).log("cannot poll another member");
            }
        }
    }

    /// Samples HashKV until interrupted. This needs its own thread, because it is slow on a large
    /// database.
    void runForSamples() throws InterruptedException {
        repeat(
                settings.sampleEvery(),
                settings.sampleEvery(),
                _ -> sample(progress.lineage().orElseThrow()));
    }

    /// Takes the pending base snapshot, if any.
    @FunctionalInterface
    interface PendingBase {
        void take() throws IOException, InterruptedException;
    }

    /// Polls the auth state and takes pending base snapshots until interrupted. This needs its own
    /// thread, because a snapshot would otherwise delay the revision polls that show how current
    /// the archive is.
    void runForUsers() throws InterruptedException {
        repeat(
                Duration.ZERO,
                AUTH_EVERY,
                endpoint -> {
                    try {
                        pendingBase.take();
                    } catch (IOException | OperatorException failed) {
                        LOG.atDebug().setCause(failed).log("cannot take the pending base snapshot");
                    }
                    pollAuth(endpoint);
                });
    }

    private interface Poll {
        void ask(Endpoint endpoint) throws EtcdException, IOException, InterruptedException;
    }

    /// Sleeps until a poll is due, but at least for the poll interval.
    private void repeat(Duration first, Duration every, Poll poll) throws InterruptedException {
        var due = Deadline.after(first);
        var refusals = Backoff.standard();
        while (true) {
            Deadline.pause(
                    Duration.ofNanos(
                            Math.max(settings.pollEvery().toNanos(), due.remainingNanos())));
            var endpoint = progress.endpoint();
            if (endpoint.isPresent() && due.expired()) {
                due = Deadline.after(every);
                try {
                    poll.ask(endpoint.get());
                    refusals.reset();
                } catch (EtcdException | IOException | OperatorException unanswered) {
                    LOG.atDebug().setCause(unanswered).log("cannot poll the cluster");
                    if (unanswered instanceof EtcdException failed && failed.kind().isPermanent()) {
                        due = Deadline.after(Collections.max(List.of(every, refusals.next())));
                    }
                }
            }
        }
    }

    /// Polls the cluster's revision, and records either its time or a rollback. A linearizable read
    /// that starts after a revision was received returns at least that revision, unless the cluster
    /// was rolled back.
    void pollRevision(Endpoint endpoint) throws EtcdException, InterruptedException {
        long known = progress.receivedRevision();
        var at = clock.instant();
        var settledAt = settledClock.instant();
        long revision;
        polling = true;
        try {
            revision = changes.revision(endpoint, settings.timeout()).revision();
        } catch (EtcdException failed) {
            // A watch outlives its login. Without polls, the archive only seems to stall.
            if (failed.kind().isPermanent()) {
                progress.pollRefused(String.valueOf(failed.getMessage()));
            }
            throw failed;
        } finally {
            polling = false;
        }
        if (revision >= known) {
            progress.polled(
                    new RevisionTimestamps.Observation(at, revision, clock.instant()), settledAt);
        } else if (progress.receivedRevision() >= known) {
            progress.rolledBack(
                    "the cluster is at revision %d, but revision %d was already received from it"
                            .formatted(revision, known));
        }
    }

    /// Bounds the times of the first changes of a watch, which may come before the next poll.
    void markWatchStart(Endpoint endpoint) throws EtcdException, InterruptedException {
        markTime(endpoint, settings.timeout());
    }

    private void markTime(Endpoint endpoint, Duration timeout)
            throws EtcdException, InterruptedException {
        var settledAt = settledClock.instant();
        long revision = changes.revision(endpoint, timeout).revision();
        progress.changeTimes.add(
                new RevisionTimestamps.Observation(settledAt, revision, clock.instant()));
    }

    /// Polls the auth state, and takes a snapshot if it has changed.
    void pollAuth(Endpoint endpoint) throws EtcdException, IOException, InterruptedException {
        Instant begun = clock.instant();
        var seen = changes.auth(endpoint, settings.timeout());
        progress.auth(seen);
        try {
            users.observe(seen, begun);
        } finally {
            progress.usersChanged(users.waiting());
        }
    }

    private void sample(LineageId lineage) throws IOException, InterruptedException {
        long revision = progress.receivedRevision();
        var samples = new ArrayList<HashKvSample>();
        var members = sources.inOrder();
        if (!sources.allowsHashKv(members)) {
            return;
        }
        for (var endpoint : sampled(members, etcd, settings.timeout())) {
            try {
                var sample = etcd.hash(endpoint, revision, HASH_TIMEOUT);
                progress.compacted(sample.compactRevision());
                // At the compact revision itself, some members report a different hash (etcd
                // 3.5.5).
                if (sample.compactRevision() != revision) {
                    samples.add(
                            new HashKvSample(
                                    sample.member(),
                                    revision,
                                    sample.compactRevision(),
                                    sample.hash(),
                                    clock.instant()));
                }
            } catch (EtcdException behindOrGone) {
                LOG.atDebug()
                        .addKeyValue("member", endpoint)
                        .setCause(behindOrGone)
                        .log("HashKV request failed");
            }
        }
        samples.forEach(hashSample -> progress.addSample(lineage, hashSample));
        if (samples.size() == SAMPLED_MEMBERS && differ(samples.getFirst(), samples.getLast())) {
            progress.problem(
                    "members %s and %s have different data at revision %d"
                            .formatted(
                                    samples.getFirst().member(),
                                    samples.getLast().member(),
                                    revision));
        }
    }

    /// Selects the members to sample. HashKV on the leader blocks all writes, so the leader is used
    /// only if there is no other member.
    ///
    /// @param members the healthy members, followers first; may not include the leader
    static List<Endpoint> sampled(List<Endpoint> members, Etcd etcd, Duration timeout)
            throws InterruptedException {
        var led = !members.isEmpty() && leads(etcd.probe(members.getLast(), timeout));
        long followers = led ? members.size() - 1L : members.size();
        return members.stream().limit(Math.clamp(followers, 1, SAMPLED_MEMBERS)).toList();
    }

    private static boolean leads(EndpointProbe member) {
        return member.status()
                .filter(status -> status.leader().equals(Optional.of(status.member())))
                .isPresent();
    }

    private static boolean differ(HashKvSample one, HashKvSample other) {
        return one.compactRevision() == other.compactRevision() && one.hash() != other.hash();
    }
}
