package dev.quorate.daemon;

import dev.quorate.ErrorText;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.app.automation.AutomationService;
import dev.quorate.app.automation.ClusterAssignment;
import dev.quorate.app.automation.ClusterAssignment.Assignment;
import dev.quorate.app.automation.DaemonLock;
import dev.quorate.app.automation.RemoteProbes;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.MassDeletionAlerts;
import dev.quorate.app.notify.RpoGrace;
import dev.quorate.app.status.ServiceStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.rules.AutomationRules;
import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;
import dev.quorate.daemon.metrics.ClusterCollector;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/// Starts and stops the workers of each cluster in the state directory. Every cluster has its own
/// threads, so a frozen or unreadable cluster delays no other.
final class ClusterSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSupervisor.class);

    /// Longer than the slowest step, which is stopping a member.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(45);

    /// Certificates are due with a third of their lifetime left, which is usually weeks.
    private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(10);

    private static final Duration CONDITION_INTERVAL = Duration.ofSeconds(2);
    private static final Duration HEARTBEAT_POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration COMPARISON_RETRY = Duration.ofMinutes(10);
    private static final Duration LOG_ROTATION_INTERVAL = Duration.ofMinutes(5);

    /// Limits the clusters of a shared state that have been taken but not probed yet. If a takeover
    /// started all at once, their probes would time out and raise false alerts.
    private static final int STARTING_MAX = 8;

    private final ManagerState directory;
    private final DaemonLock lock;
    private final ClusterReconciler.Binaries binaries;
    private final Metrics metrics;
    private final AutomationService automation;
    private final BooleanSupplier stopping;
    private final BackupSupervisor backups;
    private final PeriodicTask logs;
    private final Notifier notifier;
    private final HeartbeatSender heartbeat = new HeartbeatSender(MonotonicClock.SYSTEM);
    private final PeriodicTask heartbeats;
    private final Map<String, Running> running = new HashMap<>();
    private final Map<String, StateStamp> stamps = new HashMap<>();

    /// The last read error of each cluster, so that a persistent error is logged only once.
    private final Map<String, String> problems = new HashMap<>();

    /// Empty unless the state is shared. Otherwise, the daemon lock covers all clusters.
    private final Optional<ClusterAssignment> shared;

    private final OtherClusters others;

    /// The threads that stop a cluster's workers and then release its lock.
    private final Map<String, Thread> releasing = new HashMap<>();

    private final List<ClusterCollector> starting = new ArrayList<>();
    private boolean outageLogged;
    private final AtomicInteger count = new AtomicInteger();
    private volatile boolean closed;
    private boolean lockErrorLogged;

    private record Running(
            Worker reconciling,
            Worker renewing,
            Worker checking,
            Worker comparing,
            Worker deletions,
            ConditionMonitor conditions,
            String uid) {
        void end() {
            reconciling.stop();
            renewing.stop();
            checking.stop();
            comparing.stop();
            deletions.stop();
        }

        void await() throws InterruptedException {
            reconciling.await(STOP_TIMEOUT);
            renewing.await(STOP_TIMEOUT);
            checking.await(STOP_TIMEOUT);
            // The other workers change nothing in the cluster, so a slow one is not awaited.
        }
    }

    ClusterSupervisor(
            ManagerState directory,
            DaemonLock lock,
            DaemonConfig config,
            ClusterReconciler.Binaries binaries,
            Jobs jobs,
            Metrics metrics,
            Ports ports,
            BooleanSupplier stopping) {
        this.directory = directory;
        this.lock = lock;
        this.binaries = binaries;
        this.metrics = metrics;
        this.stopping = stopping;
        var probes = new RemoteProbes(directory, ports.connector(), ports.stores());
        this.shared =
                directory.stateStore().shared()
                        ? Optional.of(
                                new ClusterAssignment(directory, probes, MonotonicClock.SYSTEM))
                        : Optional.empty();
        shared.ifPresent(_ -> metrics.remote(probes));
        this.automation = Services.automation(ports, directory, DaemonWatch::new, jobs);
        this.backups = new BackupSupervisor(automation, binaries);
        this.logs = new PeriodicTask(LOG_ROTATION_INTERVAL, automation::rotateLogs);
        // This thread is never joined, because a disk may hang.
        Thread.ofPlatform().daemon().name("member-logs").start(logs);
        metrics.archives(backups::archiver);
        this.notifier = new Notifier(config, directory.root(), ports.clock());
        this.others = new OtherClusters(automation, metrics, notifier);
        metrics.notifications(notifier::queueLengths);
        this.heartbeats =
                new PeriodicTask(
                        HEARTBEAT_POLL_INTERVAL,
                        () -> config.heartbeat().ifPresent(heartbeat::tick));
        Thread.ofVirtual().name("heartbeat").start(heartbeats);
    }

    /// Returns whether this process still holds the daemon lock.
    boolean holdsLock() {
        if (!closed) {
            try {
                lock.check();
            } catch (OperatorException overtaken) {
                LOG.atWarn().log("switching to standby: {}", overtaken.problem());
                closed = true;
            } catch (IOException unreadable) {
                if (!lockErrorLogged) {
                    lockErrorLogged = true;
                    LOG.atWarn().log("cannot read the daemon lock", unreadable);
                }
            }
        }
        return !closed;
    }

    /// Starts workers for new clusters and stops those of removed clusters.
    void update() throws InterruptedException {
        List<String> names;
        try {
            names = directory.clusters();
        } catch (IOException | UncheckedIOException unreadable) {
            LOG.atDebug().log("cannot list clusters", unreadable);
            return;
        }
        if (shared.isPresent()) {
            prepare(shared.get(), names);
        }
        var existing = new HashSet<String>();
        var elsewhere = false;
        for (var name : names) {
            try {
                if (shared.isEmpty() || assign(shared.get(), name)) {
                    update(name);
                } else {
                    existing.add(name);
                    elsewhere = elsewhere || automation.hasDaemon(name);
                }
                problems.remove(name);
            } catch (IOException | RuntimeException unreadable) {
                logUnreadable(name, ErrorText.of(unreadable));
            }
        }
        for (var name : List.copyOf(running.keySet())) {
            if (!names.contains(name)) {
                stop(name);
            }
        }
        problems.keySet().retainAll(names);
        count.set(running.size());
        // A cluster whose state is unreadable has not recovered.
        var expected = new HashSet<>(running.keySet());
        expected.addAll(problems.keySet());
        expected.addAll(others.unmonitored());
        existing.addAll(expected);
        notifier.retain(existing);
        heartbeat.expect(expected, elsewhere && automation.stateAvailable());
        backups.update();
    }

    private void prepare(ClusterAssignment locks, List<String> names) throws InterruptedException {
        var outage = directory.stateStore().problem();
        if (outage.isPresent() && !outageLogged) {
            LOG.warn("{}", AutomationRules.stateUnavailable(outage.get().text()).message());
        } else if (outage.isEmpty() && outageLogged) {
            LOG.info("the state is available again");
        }
        outageLogged = outage.isPresent();
        releasing.values().removeIf(thread -> !thread.isAlive());
        others.retain(names);
        starting.removeIf(collector -> !collector.starting());
        for (var name : locks.names()) {
            if (!names.contains(name) && !releasing.containsKey(name)) {
                release(locks, name);
            }
        }
        try {
            locks.count(names);
        } catch (OperatorException | IOException unreadable) {
            LOG.atDebug().log("cannot balance the clusters", unreadable);
        }
    }

    /// Takes or releases a cluster of a shared state.
    ///
    /// @return whether this daemon runs the cluster's workers
    private boolean assign(ClusterAssignment locks, String name)
            throws IOException, InterruptedException {
        if (releasing.containsKey(name)) {
            return false;
        }
        var state = directory.clusterDirectory(name);
        var assignment = locks.assign(state, starting.size() < STARTING_MAX);
        if (assignment != Assignment.DESTROYED
                && !running.containsKey(name)
                && stamps.remove(name) != null) {
            // The archive loop of a destroyed cluster of this name may still be running.
            backups.stop(name);
        }
        switch (assignment) {
            case MONITOR, DESTROYED -> {
                return others.remove(name);
            }
            case RELEASE -> release(locks, name);
            case OTHER_DAEMON -> others.monitoredElsewhere(state);
            case NO_DAEMON -> others.unmonitored(state, locks.obstacle(state));
        }
        return false;
    }

    /// Releases a cluster in the background, so that a slow step delays no takeover.
    private void release(ClusterAssignment locks, String name) {
        LOG.atInfo().addKeyValue("cluster", name).log("no longer monitoring the cluster");
        locks.beginRelease(name);
        stamps.remove(name);
        var ending = running.remove(name);
        Runnable release =
                () -> {
                    try {
                        stop(name, ending);
                    } catch (InterruptedException _) {
                        Thread.currentThread().interrupt();
                    } finally {
                        locks.release(name);
                    }
                };
        releasing.put(name, Thread.ofVirtual().name("release-" + name).start(release));
    }

    /// Returns whether every cluster is monitored and has been reached.
    ServiceStatus status() {
        return problems.entrySet().stream()
                .findFirst()
                .map(each ->
                        ServiceStatus.failing(
                                "cannot read the state of cluster \"%s\": %s"
                                        .formatted(each.getKey(), each.getValue())))
                .orElseGet(metrics::serviceStatus);
    }

    private void logUnreadable(String name, String problem) {
        if (!problem.equals(problems.put(name, problem))) {
            LOG.atWarn()
                    .addKeyValue("cluster", name)
                    .log(
                            "cannot read the cluster's state, so it may not be monitored: {}",
                            problem);
        }
    }

    private void update(String name) throws IOException, InterruptedException {
        var state = directory.cluster(name);
        if (state.isEmpty()) {
            return;
        }
        var stamp = state.get().recordStamp();
        if (stamp.equals(stamps.get(name))) {
            return;
        }
        var record = state.get().record();
        var before = running.get(name);
        var gone =
                record.state() == State.DESTROYED
                        || (before != null && !before.uid().equals(record.uid()));
        if (before != null && gone) {
            stop(name);
            before.conditions().report(List.of(), automation.clock().instant());
        }
        if (!running.containsKey(name)) {
            // The archive loop of a destroyed cluster of this name may still be running.
            backups.stop(name);
            if (record.state() == State.DESTROYED) {
                backups.archive(state.get());
            } else {
                start(state.get(), record.uid());
            }
            backups.archiveRetired(name);
        }
        stamps.put(name, stamp);
    }

    private void start(StoredClusterState state, String uid) throws IOException {
        var name = state.name();
        automation.prepareSpool(state);
        // No condition may rest on the identities of the previous daemon.
        automation.recordRecipients(state);
        var conditions = new ConditionMonitor(state, ConditionMonitor::log);
        // This daemon must know the previous daemon's alerts in order to resolve them.
        shared.ifPresent(_ -> notifier.update(state, conditions.active()));
        RpoGrace.daemonStarted(state, automation.clock().instant());
        var collector = metrics.register(state);
        shared.ifPresent(_ -> starting.add(collector));
        var loop =
                new ClusterLoop(
                        name,
                        () -> automation.reconcile(state, collector, binaries),
                        collector::progressed,
                        collector::failed);
        var deletions = notifier.massDeletions(state, () -> automation.open(state));
        running.put(
                name,
                new Running(
                        Worker.start("cluster", name, loop, loop::stop),
                        Worker.periodic(
                                "certificates",
                                name,
                                RENEWAL_INTERVAL,
                                () -> {
                                    automation.renewCertificates(state);
                                    automation.pruneJournal(state);
                                }),
                        Worker.periodic(
                                "conditions",
                                name,
                                CONDITION_INTERVAL,
                                () -> check(state, collector, conditions)),
                        Worker.periodic(
                                "hashkv",
                                name,
                                COMPARISON_RETRY,
                                () -> automation.compareData(state)),
                        Worker.periodic(
                                "deletions",
                                name,
                                MassDeletionAlerts.INTERVAL,
                                () ->
                                        deletions.check(
                                                collector.lastView(),
                                                automation.clock().instant())),
                        conditions,
                        uid));
        backups.start(state, collector);
    }

    private void check(
            StoredClusterState state, ClusterCollector collector, ConditionMonitor monitor) {
        var found = collector.conditions(monitor.active());
        if (found.isPresent() && !closed) {
            var active = monitor.check(found.get(), automation.clock().instant());
            Optional<Incident.Context> context =
                    active.stream().anyMatch(Condition::needsAttention)
                            ? collector.context()
                            : Optional.empty();
            notifier.update(state, found.get(), Incident.of(active, context), collector::context);
            heartbeat.checked(state.name(), collector.backupProblem(found.get()));
        }
    }

    /// Exposes this daemon's lock and shutdown state to the application layer.
    private final class DaemonWatch implements ClusterReconciler.Supervisor {
        private final String cluster;

        DaemonWatch(String cluster) {
            this.cluster = cluster;
        }

        @Override
        public void check() throws IOException {
            if (shared.isPresent()) {
                shared.get().check(cluster);
            } else {
                lock.check();
            }
        }

        @Override
        public void confirm() throws IOException {
            check();
            if (shared.isPresent()) {
                shared.get().confirm(cluster);
            }
        }

        @Override
        public boolean stopping() {
            return closed
                    || stopping.getAsBoolean()
                    || shared.filter(locks -> !locks.monitors(cluster)).isPresent();
        }

        @Override
        public int clusters() {
            return count.get();
        }
    }

    private void stop(String name) throws InterruptedException {
        stamps.remove(name);
        stop(name, running.remove(name));
    }

    private void stop(String name, @Nullable Running ending) throws InterruptedException {
        if (ending != null) {
            ending.end();
            backups.stop(name);
            ending.await();
            metrics.unregister(name);
        }
    }

    @Override
    public void close() throws InterruptedException {
        closed = true;
        logs.stop();
        heartbeats.stop();
        notifier.close();
        running.values().forEach(Running::end);
        backups.close();
        for (var each : running.entrySet()) {
            each.getValue().await();
            metrics.unregister(each.getKey());
        }
        running.clear();
        others.close();
        for (var thread : releasing.values()) {
            thread.join();
        }
        shared.ifPresent(locks -> locks.names().forEach(locks::release));
    }
}
