package dev.quorate.daemon;

import dev.quorate.app.activity.ActivityRecorder;
import dev.quorate.app.activity.PerformanceRecorder;
import dev.quorate.app.automation.AutomationService;
import dev.quorate.app.automation.OldDataWatcher;
import dev.quorate.app.automation.SecondaryCopier;
import dev.quorate.app.automation.StoreMonitor;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.daemon.metrics.ClusterCollector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Runs the archivers, backup store probes and scheduled jobs of all clusters.
final class BackupSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSupervisor.class);

    /// Longer than an archiver needs to close and upload its last segment.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration ESCROW_INTERVAL = Duration.ofSeconds(5);

    private static final Duration FILES_INTERVAL = Duration.ofMinutes(5);
    private static final Duration INVENTORY_INTERVAL = Duration.ofSeconds(30);

    private final AutomationService automation;
    private final JobDispatcher schedules;
    private final ClusterReconciler.Binaries binaries;
    private final Map<String, Archiving> archiving = new ConcurrentHashMap<>();
    private final Map<String, Monitoring> monitoring = new ConcurrentHashMap<>();

    private record Archiving(ArchiveLoop loop, Worker worker) {}

    private record Monitoring(ActivityRecorder activity, List<Worker> workers, Worker secondary) {}

    BackupSupervisor(AutomationService automation, ClusterReconciler.Binaries binaries) {
        this.binaries = binaries;
        this.automation = automation;
        this.schedules = new JobDispatcher(automation);
    }

    /// Starts the archiver, the store probe, the activity recorders and the schedules of a cluster.
    void start(StoredClusterState cluster, ClusterCollector collector) {
        var name = cluster.name();
        var activity = new ActivityRecorder(cluster, automation.clock());
        var performance =
                new PerformanceRecorder(
                        cluster, () -> automation.open(cluster), automation.clock());
        var oldData = automation.oldDataWatcher(cluster, binaries);
        var store = automation.storeMonitor(cluster);
        monitoring.put(
                name,
                new Monitoring(
                        activity,
                        List.of(
                                Worker.periodic(
                                        "store-probe",
                                        name,
                                        ClusterCollector.STORE_PROBE_INTERVAL,
                                        () -> collector.storeProbed(store.probe())),
                                Worker.periodic(
                                        "access-check",
                                        name,
                                        ClusterCollector.ACCESS_CHECK_INTERVAL,
                                        () -> checkAccess(cluster, collector)),
                                Worker.periodic(
                                        "certificate-check",
                                        name,
                                        ClusterCollector.HANDSHAKE_POLL_INTERVAL,
                                        () -> checkCertificates(cluster, collector)),
                                Worker.periodic(
                                        "activity",
                                        name,
                                        ActivityRecorder.INTERVAL,
                                        () ->
                                                activity.record(
                                                        collector.lastView(), streaming(name))),
                                Worker.periodic(
                                        "performance",
                                        name,
                                        PerformanceRecorder.INTERVAL,
                                        () -> performance.record(collector.lastView())),
                                Worker.periodic(
                                        "inventory",
                                        name,
                                        StoreMonitor.SCAN_POLL_INTERVAL,
                                        store::scanIfDue),
                                Worker.periodic(
                                        "preflight",
                                        name,
                                        INVENTORY_INTERVAL,
                                        () ->
                                                automation.checkReadiness(
                                                        cluster, collector.lastView())),
                                Worker.periodic(
                                        "old-data",
                                        name,
                                        OldDataWatcher.INTERVAL,
                                        () -> oldData.run(collector.lastView())),
                                Worker.periodic(
                                        "escrow",
                                        name,
                                        ESCROW_INTERVAL,
                                        () -> automation.updateEscrow(cluster)),
                                Worker.periodic(
                                        "recipients",
                                        name,
                                        INVENTORY_INTERVAL,
                                        () -> automation.recordRecipients(cluster)),
                                Worker.periodic(
                                        "control-plane-files",
                                        name,
                                        FILES_INTERVAL,
                                        () -> automation.saveControlPlaneFiles(cluster)),
                                Worker.periodic(
                                        "backup-results",
                                        name,
                                        ActivityRecorder.INTERVAL,
                                        automation.backupResults(cluster)::record)),
                        Worker.periodic(
                                "secondary",
                                name,
                                SecondaryCopier.INTERVAL,
                                automation.secondaryCopier(cluster)::run)));
        archive(name, cluster, activity);
        schedules.add(cluster);
    }

    private boolean streaming(String cluster) {
        return archiver(cluster)
                .filter(status -> status.state() == ArchiverStatus.State.STREAMING)
                .isPresent();
    }

    /// Starts only the archive loop. A destroyed cluster may still have segments to upload.
    void archive(StoredClusterState cluster) {
        archive(cluster.name(), cluster, ChangeListener.NONE);
    }

    /// Uploads the segments left by earlier clusters of this name.
    void archiveRetired(String name) {
        try {
            for (var cluster : automation.retired(name)) {
                var key = cluster.directory().toString();
                if (!archiving.containsKey(key) && SpoolState.of(cluster).segments() > 0) {
                    archive(key, cluster, ChangeListener.NONE);
                }
            }
        } catch (IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", name)
                    .log(
                            "cannot check earlier clusters of this name for segments to upload: {}",
                            unreadable);
        }
    }

    private void archive(String key, StoredClusterState cluster, ChangeListener listener) {
        var loop = new ArchiveLoop(automation, cluster, listener);
        archiving.put(
                key,
                new Archiving(
                        loop, Worker.start("archive-loop", cluster.name(), loop, loop::stop)));
    }

    /// Picks up schedule changes.
    void update() {
        schedules.update();
    }

    /// Returns the progress of a cluster's archiver, or empty if none is running in this process.
    Optional<ArchiverStatus> archiver(String cluster) {
        return Optional.ofNullable(archiving.get(cluster)).flatMap(each -> each.loop().status());
    }

    void stop(String cluster) throws InterruptedException {
        schedules.remove(cluster);
        var archive = Optional.ofNullable(archiving.remove(cluster)).map(Archiving::worker);
        var monitors = Optional.ofNullable(monitoring.remove(cluster));
        var workers =
                Stream.concat(
                                archive.stream(),
                                monitors.stream().flatMap(each -> each.workers().stream()))
                        .toList();
        workers.forEach(Worker::stop);
        // Not awaited: the secondary store may hang, and the next copy resumes.
        monitors.map(Monitoring::secondary)
                .ifPresent(copy -> {
                    copy.stop();
                    copy.thread().interrupt();
                });
        for (var worker : workers) {
            worker.await(STOP_TIMEOUT);
        }
        // The next archiver will not receive the last changes again.
        monitors.ifPresent(each -> each.activity().record(Optional.empty(), false));
    }

    @Override
    public void close() throws InterruptedException {
        archiving.values().forEach(each -> each.worker().stop());
        monitoring.values().forEach(each -> each.workers().forEach(Worker::stop));
        schedules.close();
        for (var cluster : List.copyOf(archiving.keySet())) {
            stop(cluster);
        }
    }

    private void checkAccess(StoredClusterState state, ClusterCollector collector)
            throws InterruptedException {
        Optional<ClusterView> view = collector.lastView();
        if (view.isPresent()) {
            collector.accessChecked(automation.snapshotsDenied(state, view.get()));
        }
    }

    private void checkCertificates(StoredClusterState state, ClusterCollector collector)
            throws InterruptedException {
        Optional<ClusterView> view = collector.dueForHandshakes();
        if (view.isPresent()) {
            collector.certificatesServed(automation.servedCertificates(state, view.get()));
        }
    }
}
