package dev.quorate.daemon;

import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.daemon.metrics.StoreProbeResult;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// What a daemon remembers of its clusters: an archiver for each that asks for one, and the
/// schedules of all.
final class BackupSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSupervisor.class);

    /// Longer than an archiver needs to seal and store what it has.
    private static final Duration END_PATIENCE = Duration.ofSeconds(30);

    private final StateDirectory home;
    private final ClusterReconciler.Watch watch;
    private final DaemonJobs duties;
    private final InstantSource clock;
    private final JobDispatcher schedules;
    private final Map<String, Archiving> archiving = new ConcurrentHashMap<>();
    private final Map<String, Worker> asking = new ConcurrentHashMap<>();

    private record Archiving(ArchiveLoop loop, Worker worker) {}

    private BackupSupervisor(
            StateDirectory home,
            ClusterReconciler.Watch watch,
            DaemonJobs duties,
            InstantSource clock,
            JobDispatcher schedules) {
        this.home = home;
        this.watch = watch;
        this.duties = duties;
        this.clock = clock;
        this.schedules = schedules;
    }

    static BackupSupervisor start(
            StateDirectory home,
            ClusterReconciler.Watch watch,
            DaemonJobs duties,
            InstantSource clock) {
        return new BackupSupervisor(
                home, watch, duties, clock, JobDispatcher.start(home, watch, duties, clock));
    }

    /// @param storeAnswers is told now and then what the cluster's store answers
    void begin(FileClusterState cluster, Consumer<StoreProbeResult> storeAnswers) {
        asking.put(
                cluster.name(),
                Worker.inRounds(
                        "store-of",
                        cluster.name(),
                        StoreHealthProbe.EVERY,
                        new StoreHealthProbe(home, cluster, clock, storeAnswers)));
        archive(cluster);
        schedules.begin(cluster);
    }

    /// The archive alone: that of a destroyed cluster may still have to come into the store.
    void archive(FileClusterState cluster) {
        archive(cluster.name(), cluster);
    }

    /// The same for those whose name another cluster has by now.
    void archiveRetired(String name) {
        try {
            for (var cluster : home.retired(name)) {
                var key = cluster.directory().toString();
                if (!archiving.containsKey(key) && SpoolState.of(cluster).segments() > 0) {
                    archive(key, cluster);
                }
            }
        } catch (IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", name)
                    .log("changes of an earlier one of its name may wait: {}", unreadable);
        }
    }

    private void archive(String key, FileClusterState cluster) {
        var loop = new ArchiveLoop(home, cluster, watch, duties, clock);
        archiving.put(
                key,
                new Archiving(loop, Worker.start("archive-of", cluster.name(), loop, loop::end)));
    }

    /// Sees to it that what persons change counts.
    void update() {
        schedules.update();
    }

    /// How far the archiver of a cluster is; empty when none runs here.
    Optional<ArchiverStatus> archiver(String cluster) {
        return Optional.ofNullable(archiving.get(cluster)).flatMap(each -> each.loop().status());
    }

    void end(String cluster) throws InterruptedException {
        schedules.end(cluster);
        var archive = Optional.ofNullable(archiving.remove(cluster)).map(Archiving::worker);
        var store = Optional.ofNullable(asking.remove(cluster));
        var workers = Stream.concat(archive.stream(), store.stream()).toList();
        workers.forEach(Worker::end);
        for (var worker : workers) {
            worker.await(END_PATIENCE);
        }
    }

    @Override
    public void close() throws InterruptedException {
        archiving.values().forEach(each -> each.worker().end());
        asking.values().forEach(Worker::end);
        schedules.close();
        for (var cluster : List.copyOf(archiving.keySet())) {
            end(cluster);
        }
    }
}
