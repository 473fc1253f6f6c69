package dev.quorate.daemon;

import dev.quorate.OperatorException;
import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ReconcileListener;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.FileStamp;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/// The clusters of a home, each watched on a thread of its own: one that is frozen, or whose
/// records cannot be read, delays no other.
final class ClusterSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSupervisor.class);

    /// Longer than the longest step: to stop a member.
    private static final Duration END_PATIENCE = Duration.ofSeconds(45);

    private final StateDirectory home;
    private final HeldLock hold;
    private final ClusterReconciler.Binaries binaries;
    private final Metrics numbers;
    private final InstantSource clock;
    private final BooleanSupplier stopping;
    private final BackupSupervisor backups;
    private final DaemonJobs duties;
    private final PeriodicTask logs;
    private final Map<String, Running> running = new HashMap<>();
    private final Map<String, FileStamp> stamps = new HashMap<>();

    /// What keeps records from being read, by cluster: it is said once, and tried all the time.
    private final Map<String, String> problems = new HashMap<>();

    private final AtomicInteger count = new AtomicInteger();
    private volatile boolean over;
    private boolean unreadableSaid;

    private record Running(Worker watching, Worker renewing, String uid) {
        void end() {
            watching.end();
            renewing.end();
        }

        void await() throws InterruptedException {
            watching.await(END_PATIENCE);
            renewing.await(END_PATIENCE);
        }
    }

    ClusterSupervisor(
            StateDirectory home,
            HeldLock hold,
            ClusterReconciler.Binaries binaries,
            DaemonJobs duties,
            Metrics numbers,
            InstantSource clock,
            BooleanSupplier stopping) {
        this.home = home;
        this.hold = hold;
        this.binaries = binaries;
        this.numbers = numbers;
        this.clock = clock;
        this.stopping = stopping;
        this.duties = duties;
        this.backups = BackupSupervisor.start(home, watch(), duties, clock);
        this.logs = LogRotator.start(home, watch(), clock);
        numbers.archives(backups::archiver);
    }

    /// Whether this process still has the watch.
    boolean mayGoOn() {
        if (!over) {
            try {
                hold.check();
            } catch (OperatorException overtaken) {
                LOG.atWarn().log("{}; nothing more is done here", overtaken.problem());
                over = true;
            } catch (IOException unreadable) {
                if (!unreadableSaid) {
                    unreadableSaid = true;
                    LOG.atWarn().log("the watch cannot be read", unreadable);
                }
            }
        }
        return !over;
    }

    /// Begins with new clusters and ends with those that are gone.
    void update() throws InterruptedException {
        List<String> names;
        try {
            names = home.clusters();
        } catch (IOException | UncheckedIOException unreadable) {
            LOG.atDebug().log("the names of the clusters cannot be read", unreadable);
            return;
        }
        for (var name : names) {
            try {
                update(name);
                problems.remove(name);
            } catch (OperatorException | IOException unreadable) {
                say(name, unreadable.toString());
            }
        }
        for (var name : List.copyOf(running.keySet())) {
            if (!names.contains(name)) {
                end(name);
            }
        }
        count.set(running.size());
        backups.update();
    }

    private void say(String name, String problem) {
        if (!problem.equals(problems.put(name, problem))) {
            LOG.atWarn()
                    .addKeyValue("cluster", name)
                    .log("its records cannot be read, so it may not be watched: {}", problem);
        }
    }

    private void update(String name) throws IOException, InterruptedException {
        var known = home.cluster(name);
        if (known.isEmpty()) {
            return;
        }
        var stamp = known.get().recordStamp();
        if (stamp.equals(stamps.get(name))) {
            return;
        }
        var record = known.get().record();
        var before = running.get(name);
        var gone =
                record.state() == State.DESTROYED
                        || (before != null && !before.uid().equals(record.uid()));
        if (before != null && gone) {
            end(name);
        }
        if (!running.containsKey(name)) {
            // The archive of a destroyed one of its name may still be at work.
            backups.end(name);
            if (record.state() == State.DESTROYED) {
                backups.archive(known.get());
            } else {
                begin(known.get(), record.uid());
            }
            backups.archiveRetired(name);
        }
        stamps.put(name, stamp);
    }

    private void begin(FileClusterState known, String uid) {
        var name = known.name();
        var told = numbers.begin(known);
        var loop =
                new ClusterLoop(
                        name,
                        () -> {
                            var cluster = Cluster.open(home, known, clock);
                            return ClusterReconciler.over(
                                    cluster.context(), watch(told, cluster), binaries);
                        },
                        told::failed);
        running.put(
                name,
                new Running(
                        Worker.start("cluster", name, loop, loop::end),
                        Worker.inRounds(
                                "certificates-of",
                                name,
                                RenewalTask.EVERY,
                                new RenewalTask(home, known, watch(), duties.renewals(), clock)),
                        uid));
        backups.begin(known, told::asked);
    }

    /// The watch that this process has, over whichever cluster.
    private class OwnWatch implements ClusterReconciler.Watch {
        @Override
        public void check() throws IOException {
            hold.check();
        }

        @Override
        public boolean stopping() {
            return over || stopping.getAsBoolean();
        }

        @Override
        public int clusters() {
            return count.get();
        }
    }

    private ClusterReconciler.Watch watch() {
        return new OwnWatch();
    }

    private ClusterReconciler.Watch watch(ReconcileListener listener, Cluster cluster) {
        return new OwnWatch() {
            @Override
            public String kept() throws IOException {
                return duties.kept().of(cluster);
            }

            @Override
            public ReconcileListener listener() {
                return listener;
            }
        };
    }

    private void end(String name) throws InterruptedException {
        stamps.remove(name);
        var ending = running.remove(name);
        if (ending != null) {
            ending.end();
            backups.end(name);
            ending.await();
            numbers.end(name);
        }
    }

    @Override
    public void close() throws InterruptedException {
        over = true;
        logs.end();
        running.values().forEach(Running::end);
        backups.close();
        for (var each : running.entrySet()) {
            each.getValue().await();
            numbers.end(each.getKey());
        }
        running.clear();
    }
}
