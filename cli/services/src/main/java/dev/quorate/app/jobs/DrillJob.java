package dev.quorate.app.jobs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.drill.DrillService;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.drill.DrillRunner;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Runs a scheduled drill: restores the latest revision into a one-member cluster, as `dr drill`
/// does.
///
/// Only one drill runs at a time across all clusters, because a drill needs a CPU and disk space
/// for several copies of the database.
public final class DrillJob implements Job {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int MEMBERS = 1;

    private final Repositories repositories;
    private final StoreOpener stores;
    private final PortChooser ports;
    private final InstantSource clock;
    private final Function<BackupScope, DrillService> services;
    private final ClusterReconciler.Binaries binaries;
    private final AgeIdentities identities;
    private final ReadinessService readiness;
    private final Semaphore permit = new Semaphore(1);

    /// @param identities decrypt encrypted backups
    public DrillJob(
            Repositories repositories,
            PortChooser ports,
            InstantSource clock,
            Function<BackupScope, DrillService> services,
            ClusterReconciler.Binaries binaries,
            AgeIdentities identities,
            ReadinessService readiness,
            StoreOpener stores) {
        this.stores = stores;
        this.readiness = readiness;
        this.services = services;
        this.repositories = repositories;
        this.ports = ports;
        this.clock = clock;
        this.binaries = binaries;
        this.identities = identities;
    }

    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        if (!permit.tryAcquire()) {
            throw ErrorCode.DRILL_IN_PROGRESS.error(
                    "a drill of another cluster is in progress; only one drill runs at a time",
                    Remedy.NONE);
        }
        try (var preemption = Preemption.watch(task.cluster().state().locks())) {
            return runPreemptibly(preemption, () -> drillAndCheck(task));
        } finally {
            permit.release();
        }
    }

    @FunctionalInterface
    interface Attempt {
        Outcome run() throws IOException, InterruptedException;
    }

    /// Runs an attempt and recognizes an interruption in any form. Store clients report it with
    /// their own exceptions.
    static Outcome runPreemptibly(Preemption preemption, Attempt attempt)
            throws IOException, InterruptedException {
        try {
            return attempt.run();
        } catch (InterruptedException interruption) {
            throw interruptedBy(preemption, interruption);
        } catch (IOException | RuntimeException problem) {
            if (preemption.preempted() || interrupted(problem)) {
                throw interruptedBy(preemption, problem);
            }
            throw problem;
        }
    }

    static boolean interrupted(Exception problem) {
        return Thread.currentThread().isInterrupted()
                || problem instanceof ClosedByInterruptException
                || (problem instanceof OperatorException known
                        && known.failure() == Failure.INTERRUPTED);
    }

    /// Runs the drill, and then the preflight of an in-place restore. The preflight comes last,
    /// because the drill may install etcd. It never fails the job.
    private Outcome drillAndCheck(Task task) throws IOException, InterruptedException {
        Outcome drill = drillIfDecryptable(task);
        String inPlace =
                readiness
                        .checkLatest(task.cluster(), ProgressListener.NONE)
                        .filter(RestoreReadiness::configured)
                        .map(result -> "; restore in place: " + result.verdict() + result.details())
                        .orElse("");
        return new Outcome(drill.succeeded(), drill.message() + inPlace, drill.remedy());
    }

    private Outcome drillIfDecryptable(Task task) throws IOException, InterruptedException {
        Cluster cluster = task.cluster();
        if (!recipients().canRead(cluster.recipients())) {
            return Outcome.warning(
                    "the drill did not run: " + DaemonRecipients.NO_IDENTITY,
                    RemedyRenderer.at(Machine.current().place())
                            .render(
                                    recipients()
                                            .remedy(
                                                    cluster.name(),
                                                    cluster.state().hasRecoveryKit())));
        }
        try {
            return alternate(task);
        } catch (OperatorException problem) {
            if (problem.failure() != Failure.WRONG_KEY) {
                throw problem;
            }
            // The newest backup is from before the recipients changed.
            throw problem.withRemedy(
                    Subcommand.BACKUP_NOW
                            .on(cluster.name())
                            .then(Subcommand.BACKUP_SCHEDULE_RUN.on(cluster.name()).with("drill")));
        }
    }

    /// Returns the public keys of the identities that this job has now.
    DaemonRecipients recipients() {
        return DaemonRecipients.of(identities);
    }

    /// Converts an interruption into an exception that does not count as a failed drill.
    private static InterruptedException interruptedBy(
            Preemption preemption, Exception interruption) {
        var _ = Thread.interrupted();
        if (preemption.preempted()) {
            throw ErrorCode.PREEMPTED.error(
                    "the drill was interrupted by a command and will restart after it",
                    "The scratch cluster was removed.",
                    Remedy.NONE,
                    interruption);
        }
        return new InterruptedException("the drill was interrupted");
    }

    /// Drills the secondary store every other time, unless it is behind. Skipped objects do not
    /// count, because an attacker could then prevent these drills with one object in the primary.
    private Outcome alternate(Task task) throws IOException, InterruptedException {
        var state = task.cluster().state();
        var secondary = task.cluster().spec().backup().secondary();
        if (secondary.isEmpty()) {
            return runDrill(task, secondary);
        }
        var drills = SecondaryStatus.Drills.read(state, secondary.get());
        var copy = SecondaryStatus.read(state, secondary.get());
        var oldest = clock.instant().minus(SecondaryStatus.LAG_MAX);
        if (drills.last() || copy.currentAsOf().filter(oldest::isBefore).isEmpty()) {
            return runDrill(task, Optional.empty());
        }
        try {
            var outcome = runDrill(task, secondary);
            return new Outcome(
                    outcome.succeeded(),
                    outcome.message() + " (secondary store)",
                    outcome.remedy());
        } catch (OperatorException failed) {
            if (!interrupted(failed) && failed.failure() != Failure.WRONG_KEY) {
                // The retry uses the primary store, and its success must not hide this failure.
                drills.record(state, true, failed.problem());
            }
            throw failed;
        }
    }

    private Outcome runDrill(Task task, Optional<StoreAddress> store)
            throws IOException, InterruptedException {
        try (var scope =
                repositories
                        .openForWriting(
                                task.cluster().name(),
                                store.map(StoreChoice::of).orElse(StoreChoice.CONFIGURED))
                        .withIdentities(identities)) {
            var finished =
                    task.interruptedAt().isPresent()
                            ? completedSince(scope, task.interruptedAt().get())
                            : Optional.<DrillRecord>empty();
            if (finished.isPresent()) {
                LatestDrill.write(task.cluster().state(), finished.get());
                return outcome(finished.get(), Optional.empty());
            }
            requireBackup(task.cluster());

            var drills = services.apply(scope);
            var plan = drills.plan(new RestoreTarget.Newest(), ProgressListener.NONE);
            task.begin().begin();
            var corruption = new ArrayList<OperatorException>();
            var drill =
                    drills.run(
                            plan,
                            new DrillRunner.Settings(
                                    MEMBERS,
                                    drills.binaries(plan, binaries),
                                    ports,
                                    ClusterReconciler.USER,
                                    BuildVersion.read(),
                                    TIMEOUT,
                                    clock),
                            new DrillRunner.Listeners(
                                    OperationListener.none(),
                                    TransferListener.none(),
                                    corruption::add));
            task.lock().check();
            drills.record(plan, drill);
            if (store.isPresent()) {
                // `dr status` reads the history there.
                try (var primary = ClusterStore.open(stores, task.cluster())) {
                    DrillRecords.open(primary.store(), scope.name())
                            .record(drill, task.cluster().pki().signer());
                }
            }
            Outcome outcome = outcome(drill, corruption.stream().findFirst());
            Backup base = plan.restore().point().chain().base();
            if (base.suspect()) {
                return new Outcome(
                        outcome.succeeded(),
                        "%s; backup %s is suspect".formatted(outcome.message(), base.id()),
                        outcome.remedy());
            }
            return outcome;
        }
    }

    /// Defers the drill until the cluster has a backup. Checks local state, to avoid listing the
    /// store on every retry.
    private static void requireBackup(Cluster cluster) throws IOException {
        if (LatestBackup.read(cluster.state()).isEmpty()
                && RepositorySummary.read(cluster.state())
                        .flatMap(RepositorySummary::newest)
                        .isEmpty()) {
            throw ErrorCode.NO_BACKUP_YET.error(
                    "cluster %s has no known backup yet".formatted(cluster.name()),
                    Subcommand.BACKUP_NOW.on(cluster.name()));
        }
    }

    /// Returns the drill that an interrupted attempt had already completed, if any.
    private static Optional<DrillRecord> completedSince(BackupScope scope, Instant since)
            throws IOException {
        return DrillRecords.open(scope.store(), scope.name())
                .newest(scope.requireTrust(), 1)
                .stream()
                .filter(drill -> !drill.at().isBefore(since.truncatedTo(ChronoUnit.MILLIS)))
                .filter(DrillJob::compared)
                .findFirst();
    }

    /// Returns whether the drill got as far as comparing keys. If not, a retry may succeed. The
    /// hash cannot be used for this, because records of encrypted backups omit it.
    private static boolean compared(DrillRecord drill) {
        return drill.passed() || drill.keys() != 0;
    }

    /// Converts a drill record into a job result.
    ///
    /// @param corruption corruption that the drill found in the store
    /// @throws OperatorException if the drill should be retried before its next scheduled time
    static Outcome outcome(DrillRecord drill, Optional<OperatorException> corruption) {
        if (corruption.isPresent()) {
            // The error's own remedy applies to a restore, not to a drill.
            return Outcome.warning(
                    "FAILED: " + corruption.get().problem(),
                    Subcommand.BACKUP_NOW.on(drill.cluster()));
        }
        var remedy = Subcommand.DR_STATUS.on(drill.cluster());
        if (drill.passed()) {
            return Outcome.succeeded(
                    "passed: revision %d, %s verified, recovery time %s"
                                    .formatted(
                                            drill.revision(),
                                            Text.count(drill.keys(), "key"),
                                            Text.seconds(drill.phases().total()))
                            + drill.kubernetes().map(DrillJob::summary).orElse(""));
        }
        if (!compared(drill)) {
            throw ErrorCode.DRILL_FAILED.error(
                    "the drill failed: " + drill.problem().orElseThrow(),
                    "The cluster was not changed.",
                    remedy);
        }
        return Outcome.warning("FAILED: " + drill.problem().orElseThrow(), remedy);
    }

    private static String summary(DrillRecord.Kubernetes found) {
        return "; %s decoded, %s decrypted"
                        .formatted(
                                Text.count(found.decoded(), "Kubernetes object"),
                                Text.number(found.decrypted()))
                + found.limitations().stream()
                        .map(line -> "; " + line)
                        .collect(Collectors.joining());
    }
}
