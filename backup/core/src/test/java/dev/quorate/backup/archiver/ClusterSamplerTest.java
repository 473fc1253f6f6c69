package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Clock;
import dev.quorate.Deadline;
import dev.quorate.Problem;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.etcd.WatchClient.StoreRevision;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

class ClusterSamplerTest {
    private static final Endpoint FOLLOWER = new Endpoint("10.0.0.1", 1);
    private static final Endpoint OTHER = new Endpoint("10.0.0.2", 2);
    private static final Endpoint LEADER = new Endpoint("10.0.0.3", 3);

    /// A fake client whose members report their own ID and the leader.
    private static final Etcd ETCD =
            (Etcd)
                    Proxy.newProxyInstance(
                            Etcd.class.getClassLoader(),
                            new Class<?>[] {Etcd.class},
                            (_, method, arguments) -> {
                                assertThat(method.getName()).isEqualTo("probe");
                                return probe((Endpoint) arguments[0]);
                            });

    private static MemberId id(Endpoint member) {
        return new MemberId(member.port());
    }

    private static EndpointProbe probe(Endpoint member) {
        var status =
                new EndpointProbe.Status(
                        1,
                        id(member),
                        Optional.of(id(LEADER)),
                        false,
                        1,
                        1,
                        1,
                        1,
                        "3.6.16",
                        "3.6.0",
                        1,
                        1,
                        List.of());
        return new EndpointProbe(Optional.of(status), true, true, List.of(), "");
    }

    private static List<Endpoint> sampled(Endpoint... members) throws InterruptedException {
        return ClusterSampler.sampled(List.of(members), ETCD, Duration.ofSeconds(1));
    }

    @Test
    void samplesLeaderOnlyIfItIsTheOnlyMember() throws InterruptedException {
        assertThat(sampled(FOLLOWER, OTHER, LEADER)).containsExactly(FOLLOWER, OTHER);
        assertThat(sampled(FOLLOWER, LEADER)).containsExactly(FOLLOWER);
        assertThat(sampled(LEADER)).containsExactly(LEADER);
        assertThat(sampled()).isEmpty();
    }

    @Test
    void samplesAllFollowersWhenLeaderIsAbsent() throws InterruptedException {
        assertThat(sampled(FOLLOWER, OTHER)).containsExactly(FOLLOWER, OTHER);
    }

    private interface Endless {
        void run() throws InterruptedException;
    }

    private static Thread begin(Endless work) {
        return Thread.ofVirtual()
                .start(() -> {
                    try {
                        work.run();
                    } catch (InterruptedException ended) {
                        Thread.currentThread().interrupt();
                    }
                });
    }

    @Test
    @Timeout(60)
    void noticesRollbackOfIdleCluster(@TempDir Path spool) throws Exception {
        var polls = new AtomicLong();
        var changes =
                (WatchClient)
                        Proxy.newProxyInstance(
                                WatchClient.class.getClassLoader(),
                                new Class<?>[] {WatchClient.class},
                                (_, _, _) ->
                                        new StoreRevision(
                                                7, polls.incrementAndGet() < 100 ? 5 : 4));
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        progress.startFrom(new LineageId("00000000000000c1-aa"), 5, 5);
        progress.connected(FOLLOWER);
        var sampler =
                new ClusterSampler(
                        changes,
                        ETCD,
                        List::of,
                        new AuthChangeSnapshots(
                                _ -> {
                                    throw new AssertionError("no auth change");
                                },
                                () -> AuthState.UNKNOWN,
                                _ -> {},
                                InstantSource.system()),
                        () -> {},
                        TestArchiveSettings.withPolling(
                                ArchiveSettings.DEFAULT, Duration.ofMillis(1), Duration.ofDays(1)),
                        progress,
                        Clock.of(InstantSource.system()));
        var thread = begin(sampler::run);
        try {
            Deadline.after(Duration.ofSeconds(30)).await(() -> progress.rollback().isPresent());

            assertThat(progress.rollback().map(Problem::text))
                    .get()
                    .asString()
                    .contains("at revision 4");
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    @Test
    @Timeout(60)
    void timesChangesByAnotherMemberWhileTheWatchedOneIsBlocked(@TempDir Path spool)
            throws Exception {
        var blocked = new CountDownLatch(1);
        var revision = new AtomicLong(5);
        var changes =
                (WatchClient)
                        Proxy.newProxyInstance(
                                WatchClient.class.getClassLoader(),
                                new Class<?>[] {WatchClient.class},
                                (_, _, arguments) -> {
                                    if (arguments[0].equals(FOLLOWER)) {
                                        blocked.await();
                                        return new StoreRevision(7, 5);
                                    }
                                    return new StoreRevision(7, revision.incrementAndGet());
                                });
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        progress.connected(FOLLOWER);
        var clock = Clock.of(InstantSource.system());
        var sampler =
                new ClusterSampler(
                        changes,
                        ETCD,
                        List::of,
                        new AuthChangeSnapshots(_ -> {}, () -> AuthState.UNKNOWN, _ -> {}, clock),
                        () -> {},
                        TestArchiveSettings.withPolling(
                                ArchiveSettings.DEFAULT, Duration.ofMillis(1), Duration.ofDays(1)),
                        progress,
                        clock);
        sampler.know(List.of(FOLLOWER, OTHER, LEADER));
        var poll = Executors.newVirtualThreadPerTaskExecutor();
        Future<?> stalled =
                poll.submit(() -> {
                    sampler.pollRevision(FOLLOWER);
                    return null;
                });
        var thread = begin(sampler::runForStalls);
        try (poll) {
            Deadline.after(Duration.ofSeconds(30)).await(() -> revision.get() > 20);
            blocked.countDown();
            stalled.get();
        } finally {
            thread.interrupt();
            thread.join();
        }

        // The answer of the blocked member has not replaced the bounds.
        assertThat(progress.changeTimes.before(10).orElseThrow())
                .isBefore(progress.changeTimes.seenAt(10).orElseThrow())
                .isBefore(progress.changeTimes.before(15).orElseThrow());
    }

    @Test
    void reportsARefusedPollUntilOneSucceeds(@TempDir Path spool) throws Exception {
        var failures =
                new ArrayDeque<>(List.of(EtcdException.Kind.OTHER, EtcdException.Kind.DENIED));
        var changes =
                (WatchClient)
                        Proxy.newProxyInstance(
                                WatchClient.class.getClassLoader(),
                                new Class<?>[] {WatchClient.class},
                                (_, _, _) -> {
                                    if (!failures.isEmpty()) {
                                        throw new EtcdException(failures.remove(), "the cause");
                                    }
                                    return new StoreRevision(7, 5);
                                });
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        var clock = Clock.of(InstantSource.system());
        var users = new AuthChangeSnapshots(_ -> {}, () -> AuthState.UNKNOWN, _ -> {}, clock);
        var sampler =
                new ClusterSampler(
                        changes,
                        ETCD,
                        List::of,
                        users,
                        () -> {},
                        ArchiveSettings.DEFAULT,
                        progress,
                        clock);

        assertThatThrownBy(() -> sampler.pollRevision(FOLLOWER)).hasMessage("the cause");
        assertThat(progress.status().problem()).isEmpty();

        assertThatThrownBy(() -> sampler.pollRevision(FOLLOWER)).hasMessage("the cause");
        assertThat(progress.status().problem().map(Problem::text)).contains("the cause");

        sampler.pollRevision(FOLLOWER);
        assertThat(progress.status().problem()).isEmpty();
    }

    /// A snapshot of a large database takes minutes.
    @Test
    @Timeout(60)
    void keepsPollingRevisionDuringAuthSnapshot(@TempDir Path spool) throws Exception {
        var revision = new AtomicLong(1);
        var changes =
                (WatchClient)
                        Proxy.newProxyInstance(
                                WatchClient.class.getClassLoader(),
                                new Class<?>[] {WatchClient.class},
                                (_, method, _) ->
                                        method.getName().equals("auth")
                                                ? new AuthState(true, 8)
                                                : new StoreRevision(7, revision.incrementAndGet()));
        var taking = new CountDownLatch(1);
        AuthChangeSnapshots.Snapshots bases =
                _ -> {
                    taking.countDown();
                    new CountDownLatch(1).await();
                    throw new AssertionError("the wait never ends");
                };
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        progress.startFrom(new LineageId("00000000000000c1-aa"), 1, 1);
        progress.connected(FOLLOWER);
        var sampler =
                new ClusterSampler(
                        changes,
                        ETCD,
                        List::of,
                        new AuthChangeSnapshots(
                                bases,
                                () -> new AuthState(true, 7),
                                _ -> {},
                                InstantSource.system()),
                        () -> {},
                        TestArchiveSettings.withPolling(
                                ArchiveSettings.DEFAULT, Duration.ofMillis(1), Duration.ofDays(1)),
                        progress,
                        Clock.of(InstantSource.system()));

        var threads = List.of(begin(sampler::run), begin(sampler::runForUsers));
        try {
            taking.await();
            long before = progress.clusterRevision();
            while (progress.clusterRevision() == before) {
                Thread.onSpinWait();
            }
        } finally {
            for (var thread : threads) {
                thread.interrupt();
                thread.join();
            }
        }
    }
}
