package dev.quorate.daemon;

import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

@Timeout(60)
class JobDispatcherTest {
    @TempDir Path directory;

    private StateDirectory home;
    private FileClusterState cluster;

    /// Snapshots of it are due each hour, and none was taken yet.
    @BeforeEach
    void oneClusterSinceYesterday() throws IOException {
        home = StateDirectory.open(directory.resolve("home"));
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("dev", 1, EtcdVersion.DEFAULT, directory.resolve("data"));
        var yesterday = InstantSource.fixed(Instant.now().minus(Duration.ofDays(1)));
        new ClusterRegistry(home, yesterday, new SecureRandom())
                .prepare(spec, "", Optional.empty())
                .close();
        cluster = home.cluster("dev").orElseThrow();
        cluster.write(cluster.record().in(State.ACTIVE));
    }

    private JobDispatcher keeper(Job snapshot, InstantSource clock) {
        var duties =
                new DaemonJobs(Map.of(JobType.SNAPSHOT, snapshot), _ -> {}, _ -> {}, _ -> "", "1");
        return JobDispatcher.start(home, new LostClusterTest.Alone(), duties, clock);
    }

    /// None of the files changes that say what is due.
    @Test
    void schedulesThatCouldNotBeReadForAMomentAreKept() throws Exception {
        var taken = new CountDownLatch(1);
        Job snapshot =
                _ -> {
                    taken.countDown();
                    return Outcome.well("stored");
                };
        var away = directory.resolve("away");

        try (var keeper = keeper(snapshot, InstantSource.system())) {
            Files.move(cluster.pki(), away);
            keeper.begin(cluster);
            Files.move(away, cluster.pki());

            DaemonTest.await(() -> {
                keeper.update();
                return taken.getCount() == 0;
            });
        }
    }

    /// None of the files changes that say what is due.
    @Test
    void aClockThatIsPutBackTakesTheAlarmsWithIt() throws Exception {
        var taken = new CountDownLatch(1);
        Job snapshot =
                _ -> {
                    taken.countDown();
                    return Outcome.well("stored");
                };
        var daysAhead = new AtomicLong(35);

        try (var keeper =
                keeper(snapshot, () -> Instant.now().plus(Duration.ofDays(daysAhead.get())))) {
            keeper.begin(cluster);
            daysAhead.set(0);

            DaemonTest.await(() -> {
                keeper.update();
                return taken.getCount() == 0;
            });
        }
    }

    /// By a clock that is late, the pause before the next attempt is over at once.
    @Test
    void anErrorIsNotTheLastOfASchedule() throws Exception {
        var attempts = new CountDownLatch(2);
        Job snapshot =
                _ -> {
                    attempts.countDown();
                    throw new StackOverflowError();
                };

        try (var keeper = keeper(snapshot, () -> Instant.now().minus(Duration.ofHours(1)))) {
            keeper.begin(cluster);

            attempts.await();
        }
    }
}
