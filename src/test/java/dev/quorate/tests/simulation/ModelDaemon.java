package dev.quorate.tests.simulation;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.app.automation.AutomationService;
import dev.quorate.app.automation.SecondaryCopier;
import dev.quorate.app.automation.StoreMonitor;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.SteppedArchiver;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Stands in for the daemon's threads and timers. All work is done by the real [AutomationService].
final class ModelDaemon {
    private static final Duration RETRY = Duration.ofSeconds(2);
    private static final Duration TASK_INTERVAL = Duration.ofSeconds(10);
    private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(10);

    private final Deployment deployment;
    private final ModelManager manager;
    private final List<ModelProgram> threads = new ArrayList<>();

    private interface Loop {
        void once(ModelPorts ports, AutomationService automation, StoredClusterState state)
                throws IOException, InterruptedException;
    }

    private static final class Supervisor implements ClusterReconciler.Supervisor {
        @Override
        public void check() {}

        @Override
        public boolean stopping() {
            return false;
        }

        @Override
        public int clusters() {
            return 1;
        }
    }

    ModelDaemon(Deployment deployment, ModelManager manager) {
        this.manager = manager;
        this.deployment = deployment;
        start("daemon-repair", ModelDaemon::reconcile);
        // A backup reads the owner's files over SSH, which the model does not replace.
        if (deployment.owner.isEmpty()) {
            start("daemon-archive", ModelDaemon::archive);
            start("daemon-tasks", ModelDaemon::runTasks);
            start("daemon-old-data", ModelDaemon::watchOldData);
        }
    }

    /// Starts the archiver of an adopted cluster, whose spec must have no hosts.
    void archiveAdopted() {
        start("daemon-archive", ModelDaemon::archive);
    }

    /// Starts the periodic comparison of the members' hashes.
    void compareData() {
        start("daemon-compare", (_, automation, state) -> automation.compareData(state));
    }

    /// Starts the automatic renewal of certificates. Its interval includes skipped time.
    void renewCertificates() {
        start(
                "daemon-certificates",
                (_, automation, state) -> {
                    automation.renewCertificates(state);
                    Instant next = automation.clock().instant().plus(RENEWAL_INTERVAL);
                    while (automation.clock().instant().isBefore(next)) {
                        automation.clock().pause(RETRY);
                    }
                });
    }

    /// Starts the retention job, and the copy to the secondary store.
    void maintainStores() {
        start("daemon-retention", ModelDaemon::applyRetention);
        start(
                "daemon-copy",
                (ports, automation, state) -> {
                    automation.secondaryCopier(state).run();
                    ports.program.clock().pause(SecondaryCopier.INTERVAL);
                });
    }

    private static void applyRetention(
            ModelPorts ports, AutomationService automation, StoredClusterState state)
            throws IOException, InterruptedException {
        if (automation.schedule(state, JobType.RETENTION).isPresent()) {
            try (var cluster = automation.open(state)) {
                automation.runIfDue(cluster, JobType.RETENTION);
            }
        }
        ports.program.clock().pause(TASK_INTERVAL);
    }

    private void start(String name, Loop loop) {
        var model = new ModelPorts(deployment, name, manager.deposed);
        boolean first = threads.isEmpty();
        threads.add(model.program);
        model.program.start(() -> {
            Ports ports = model.ports();
            var services =
                    new Services(Map.of("QUORATE_HOME", manager.stateRoot().toString()), ports);
            ManagerState state = services.clusters().managerState();
            if (first) {
                var _ = state.daemonLocks().takeYielding(Role.LEADER, "daemon run", "daemon");
            }
            var automation =
                    Services.automation(
                            services.ports(),
                            state,
                            _ -> new Supervisor(),
                            services.jobs(ModelSite::binaries, AgeIdentities.NONE));
            while (true) {
                try {
                    loop.once(model, automation, state.clusterDirectory(Deployment.CLUSTER));
                } catch (OperatorException | IOException _) {
                    // The daemon logs the error and tries again.
                }
                ports.clock().pause(RETRY);
            }
        });
    }

    private static void reconcile(
            ModelPorts ports, AutomationService automation, StoredClusterState state)
            throws IOException, InterruptedException {
        try (var session =
                automation.reconcile(state, new Supervisor().listener(), ModelSite::binaries)) {
            while (true) {
                try {
                    ports.program.clock().pause(session.reconcile());
                } catch (OperatorException failed) {
                    session.recordFailure(failed);
                    ports.program.clock().pause(RETRY);
                }
            }
        }
    }

    private static void watchOldData(
            ModelPorts ports, AutomationService automation, StoredClusterState state)
            throws IOException, InterruptedException {
        var watcher = automation.oldDataWatcher(state, ModelSite::binaries);
        while (true) {
            ports.program.clock().pause(TASK_INTERVAL);
            if (state.record().inPlace().isPresent()) {
                try (var cluster = automation.open(state)) {
                    watcher.run(Optional.of(cluster.observe(Cluster.PROBE_TIMEOUT)));
                }
            }
        }
    }

    private static void runTasks(
            ModelPorts ports, AutomationService automation, StoredClusterState state)
            throws IOException, InterruptedException {
        ports.program.clock().pause(TASK_INTERVAL);
        automation.recordRecipients(state);
        automation.updateEscrow(state);
        // A new monitor compares the claim at its first probe.
        StoreMonitor store = automation.storeMonitor(state);
        Optional<Condition> probed =
                store.probe()
                        .condition(state.name())
                        .map(found -> found.withSince(automation.clock().instant()));
        store.scanIfDue();
        ActiveConditions.write(state, ActiveConditions.continuing(state, probed).stream().toList());
        if (automation.schedule(state, JobType.SNAPSHOT).isPresent()) {
            try (var cluster = automation.open(state)) {
                automation.runIfDue(cluster, JobType.SNAPSHOT);
            }
        }
    }

    private static void archive(
            ModelPorts ports, AutomationService automation, StoredClusterState state)
            throws IOException, InterruptedException {
        var archiving = automation.archiving(state, () -> false);
        try (var cluster = automation.open(state)) {
            List<StateStamp> stamp = state.stamp();
            var flush = cluster.spec().backup().archive();
            if (cluster.record().state() != ClusterRecord.State.ACTIVE || flush.isEmpty()) {
                archiving.uploadBacklog(cluster);
                return;
            }
            try (var session = archiving.open(cluster, flush.get(), ChangeListener.NONE)) {
                var archiver = new SteppedArchiver(session.archiver());
                var scanned = new AtomicBoolean();
                ports.whileIdle =
                        () -> {
                            if (!stamp.equals(state.stamp()) || session.hasReplacedKey()) {
                                archiver.stop();
                            }
                            uploadAndPoll(archiver);
                            ArchiverStatus status = archiver.status();
                            if (status.state() == ArchiverStatus.State.STREAMING
                                    && !scanned.getAndSet(true)) {
                                archiving.scanRepository(cluster);
                            }
                            archiving.writeHeartbeat(
                                    status, status.problem().map(Problem::text).orElse(""));
                        };
                archiver.archive();
            }
        } catch (OperatorException failed) {
            archiving.recordFailure(failed.problem());
        }
    }

    static void uploadAndPoll(SteppedArchiver archiver) throws InterruptedException {
        boolean storeWorks = true;
        while (storeWorks && archiver.status().spooledSegments() > 0) {
            storeWorks = archiver.publish();
        }
        try {
            archiver.poll();
            archiver.takePendingSnapshot();
        } catch (EtcdException | IOException | UncheckedIOException | OperatorException _) {
            // The archiver's threads try again too.
        }
    }

    /// @param action runs before each side effect of the control loop
    void atCrashPoint(Runnable action) {
        threads.getFirst().atCrashPoint(action);
    }

    void freeze(Duration lasting) {
        threads.forEach(thread -> thread.freeze(lasting));
    }

    void kill() {
        threads.forEach(ModelProgram::kill);
    }
}
