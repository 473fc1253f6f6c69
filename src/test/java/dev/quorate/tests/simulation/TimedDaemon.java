package dev.quorate.tests.simulation;

import dev.quorate.Deadline;
import dev.quorate.app.automation.ArchivingTask;
import dev.quorate.app.automation.AutomationService;
import dev.quorate.app.automation.SecondaryCopier;
import dev.quorate.app.automation.SingleRun;
import dev.quorate.app.automation.StoreMonitor;
import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.MergedSegmentCleaner;
import dev.quorate.backup.archiver.SteppedArchiver;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleDecision;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Runs a daemon's work on the backup stores at its real intervals, with its stores kept open.
/// Unlike [ModelDaemon], it is one process: the other tasks run while the archiver waits.
final class TimedDaemon {
    private final ModelPorts model;
    private final List<Task> tasks = new ArrayList<>();
    private boolean inTask;

    /// The result of the last probe.
    volatile Optional<StoreProbeResult> probed = Optional.empty();

    private final class Task {
        private final Duration interval;
        private final ModelProgram.Body body;
        private Deadline due = Deadline.EXPIRED;

        Task(Duration interval, ModelProgram.Body body) {
            this.interval = interval;
            this.body = body;
        }

        void runIfDue() throws IOException, InterruptedException {
            if (due.expired()) {
                body.run();
                due = Deadline.after(interval, model.program.clock());
            }
        }
    }

    /// @param flush changes the spec's settings
    /// @param jobs the jobs to run on their schedules
    TimedDaemon(Deployment deployment, UnaryOperator<FlushSettings> flush, JobType... jobs) {
        deployment.timedDaemon = true;
        model = new ModelPorts(deployment, "daemon");
        model.program.start(() -> run(deployment, flush, List.of(jobs)));
    }

    private void run(Deployment deployment, UnaryOperator<FlushSettings> flush, List<JobType> jobs)
            throws IOException, InterruptedException {
        Services services =
                new Services(Map.of("QUORATE_HOME", deployment.home().toString()), model.ports())
                        .forDaemon();
        ManagerState manager = services.clusters().managerState();
        var _ = manager.daemonLocks().takeYielding(Role.LEADER, "daemon run", "daemon");
        StoredClusterState state = manager.clusterDirectory(Deployment.CLUSTER);
        AutomationService automation =
                Services.automation(
                        services.ports(),
                        manager,
                        _ -> SingleRun.SUPERVISOR,
                        services.jobs(ModelSite::binaries, AgeIdentities.NONE));
        ArchivingTask archiving = automation.archiving(state, () -> false);
        try (var cluster = automation.open(state);
                var session =
                        archiving.open(
                                cluster,
                                flush.apply(cluster.spec().backup().archive().orElseThrow()),
                                ChangeListener.NONE)) {
            var archiver = new SteppedArchiver(session.archiver());
            StoreMonitor store = automation.storeMonitor(state);
            every(Duration.ZERO, () -> ModelDaemon.uploadAndPoll(archiver));
            every(Duration.ofSeconds(3), () -> archiving.writeHeartbeat(archiver.status(), ""));
            every(Duration.ofDays(365), () -> archiving.scanRepository(cluster));
            for (JobType job : jobs) {
                every(Duration.ofSeconds(5), () -> runIfDue(automation, cluster, job));
            }
            every(StoreMonitor.PROBE_INTERVAL, () -> probed = Optional.of(store.probe()));
            every(StoreMonitor.SCAN_POLL_INTERVAL, store::scanIfDue);
            every(MergedSegmentCleaner.EVERY, archiver::cleanUpIfUseful);
            every(SecondaryCopier.INTERVAL, automation.secondaryCopier(state)::run);
            every(Duration.ofSeconds(30), () -> automation.updateEscrow(state));
            model.whileIdle = this::runTasks;
            archiver.archive();
        }
    }

    private static void runIfDue(AutomationService automation, Cluster cluster, JobType job)
            throws IOException, InterruptedException {
        Optional<Schedule> schedule =
                new ScheduleRecords(cluster.state()).schedule(job, cluster.spec());
        if (schedule.isPresent()
                && schedule.get().at(automation.clock().instant())
                        instanceof ScheduleDecision.Now) {
            automation.runIfDue(cluster, job);
        }
    }

    private void every(Duration interval, ModelProgram.Body body) {
        tasks.add(new Task(interval, body));
    }

    private void runTasks() throws IOException, InterruptedException {
        if (inTask) {
            return;
        }
        inTask = true;
        try {
            for (Task task : tasks) {
                task.runIfDue();
            }
        } finally {
            inTask = false;
        }
    }

    void kill() {
        model.program.kill();
    }
}
