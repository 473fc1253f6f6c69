package dev.quorate.app.automation;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Does the daemon's backup work once, for cron. It repairs nothing and archives nothing.
///
/// For each cluster, it takes a snapshot, runs the verification and the retention if they are due,
/// and updates the secondary store. After a failed snapshot it skips the rest. In an empty state,
/// retention would otherwise be due at every run, and pass its limit on deletions.
public final class SingleRun {
    /// No other daemon can take over a single run. Each job has its own lock.
    public static final ClusterReconciler.Supervisor SUPERVISOR =
            new ClusterReconciler.Supervisor() {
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
            };

    private final ManagerState directory;
    private final AutomationService automation;
    private final Jobs jobs;

    public SingleRun(ManagerState directory, AutomationService automation, Jobs jobs) {
        this.directory = directory;
        this.automation = automation;
        this.jobs = jobs;
    }

    /// The result for one cluster.
    ///
    /// @param done describes each job that has succeeded
    /// @param warnings the problems that jobs have found
    /// @param failure why a job has failed
    public record Result(
            String cluster,
            List<String> done,
            List<Finding> warnings,
            Optional<OperatorException> failure) {}

    /// A problem, and what to do about it.
    public record Finding(String text, Remedy remedy) {}

    /// Returns the names of the clusters that this machine backs up.
    ///
    /// @throws OperatorException if there is none, because cron must not succeed without a backup
    public List<String> clusters() throws IOException {
        var names = new ArrayList<String>();
        for (String name : directory.clusters()) {
            StoredClusterState state = directory.clusterDirectory(name);
            if (state.record().state() != State.DESTROYED
                    && !new SettingsGate(state).onlyRestores()) {
                names.add(name);
            }
        }
        if (names.isEmpty()) {
            throw ErrorCode.NO_SUCH_CLUSTER.error(
                    "no backup was taken, because %s has no cluster to back up"
                            .formatted(directory.stateStore().location("")),
                    Subcommand.CLUSTER_ADOPT
                            .on("prod")
                            .with("--discover", "--store", "ADDRESS")
                            .or(
                                    Remedy.check(
                                            "without a state directory, pass --spec and"
                                                    + " --signing-key")));
        }
        return names;
    }

    /// Runs the jobs of a cluster. A failure is part of the result, so that other clusters follow.
    public Result run(String name, Caller caller, ProgressListener progress)
            throws InterruptedException {
        var done = new ArrayList<String>();
        var warnings = new ArrayList<Finding>();
        try (Cluster cluster = automation.open(directory.clusterDirectory(name))) {
            IncompleteLifecycle.requireRestored(cluster);
            if (cluster.spec().backup().archive().isPresent() && cluster.daemon().isEmpty()) {
                progress.remark(
                        "the spec of cluster \"%s\" enables the archive, but only a running daemon writes it"
                                .formatted(name));
            }
            if (snapshotsPaused(cluster)) {
                warnings.add(
                        new Finding(
                                "no snapshot was taken, because its schedule is paused",
                                Subcommand.BACKUP_SCHEDULE_RESUME.on(name).with("snapshot")));
            } else {
                return runJobs(cluster, caller, done, warnings);
            }
            return new Result(name, done, warnings, Optional.empty());
        } catch (IOException | OperatorException failed) {
            return new Result(
                    name, done, warnings, Optional.of(Errors.toOperatorException(failed)));
        }
    }

    private boolean snapshotsPaused(Cluster cluster) throws IOException {
        Optional<Schedule> schedule = jobs.schedule(cluster.state(), JobType.SNAPSHOT);
        return schedule.isPresent() && schedule.get().pauseState().pause().isPresent();
    }

    private Result runJobs(
            Cluster cluster, Caller caller, List<String> done, List<Finding> warnings)
            throws IOException, InterruptedException {
        jobs.resumeAtLastBackup(cluster);
        for (String problem : automation.saveControlPlaneFiles(cluster)) {
            warnings.add(new Finding(problem, Subcommand.CLUSTER_STATUS.on(cluster.name())));
        }
        var _ = record(jobs.runNow(cluster, JobType.SNAPSHOT, caller.user()), done, warnings);
        var failed = new ArrayList<JobRun>();
        for (JobType type : List.of(JobType.VERIFICATION, JobType.RETENTION)) {
            Optional<JobRun> run = jobs.runDue(cluster, type, caller.user());
            if (run.isPresent() && !record(run.get(), done, warnings)) {
                failed.add(run.get());
            }
        }
        if (jobs.schedule(cluster.state(), JobType.RETENTION).isEmpty()) {
            warnings.add(
                    new Finding(
                            "no backup is ever pruned, because the spec disables both snapshots and"
                                    + " the archive",
                            Remedy.check("give spec.backup.snapshots the times of the cron job")));
        }
        jobs.scan(cluster);
        for (Problem problem : automation.updateEscrowNow(cluster.state())) {
            warnings.add(new Finding(problem.text(), Subcommand.CLUSTER_STATUS.on(cluster.name())));
        }
        Optional<StoreAddress> secondary = cluster.spec().backup().secondary();
        if (secondary.isPresent()) {
            copy(cluster, secondary.get(), done, warnings);
        }
        return new Result(cluster.name(), done, warnings, failure(failed));
    }

    /// Adds a run to the result, unless it has failed.
    private static boolean record(JobRun run, List<String> done, List<Finding> warnings) {
        String text = "%s: %s".formatted(run.kind(), run.message());
        if (run.hasWarnings()) {
            return warnings.add(new Finding(text, run.remedy()));
        }
        return run.result().equals(JobRun.SUCCEEDED) && done.add(text);
    }

    private static Optional<OperatorException> failure(List<JobRun> failed) {
        if (failed.isEmpty()) {
            return Optional.empty();
        }
        String causes =
                failed.stream()
                        .map(run -> "the %s has failed: %s".formatted(run.kind(), run.message()))
                        .collect(Collectors.joining("; "));
        return Optional.of(
                ErrorCode.FAILED.error(
                        causes,
                        "The snapshot of this run was stored.",
                        failed.getFirst().remedy()));
    }

    private void copy(
            Cluster cluster, StoreAddress secondary, List<String> done, List<Finding> warnings)
            throws IOException, InterruptedException {
        automation.secondaryCopier(cluster.state()).run();
        SecondaryStatus status = SecondaryStatus.read(cluster.state(), secondary);
        String problem = status.problem().isEmpty() ? status.pruneProblem() : status.problem();
        if (problem.isEmpty()) {
            done.add("copy: %s is current".formatted(secondary));
        } else {
            warnings.add(
                    new Finding(
                            "secondary store %s: %s".formatted(secondary, problem),
                            Subcommand.BACKUP_STATUS.on(cluster.name())));
        }
    }
}
