package dev.quorate.app.jobs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.recovery.InPlaceService;
import dev.quorate.app.recovery.Installation;
import dev.quorate.app.recovery.Installations;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.app.restore.RestorePreflight.Depth;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.UnreachableTarget;
import dev.quorate.app.status.FactReader;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.drill.RestoreReadiness.Missing;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Runs the [RestorePreflight] for adoption, drills and the daemon, and keeps the result for
/// status. A missing prerequisite is a finding and never an error, so that it blocks no backup.
public final class ReadinessService {
    private static final Duration INTERVAL = Duration.ofHours(1);

    private final InPlaceService inPlace;
    private final Repositories repositories;
    private final Function<BackupScope, RestoreService> restores;
    private final ClusterBinaries binaries;
    private final Installations installations;
    private final Map<String, String> variables;

    public ReadinessService(
            InPlaceService inPlace,
            Repositories repositories,
            Function<BackupScope, RestoreService> restores,
            ClusterBinaries binaries,
            Installations installations,
            Map<String, String> variables) {
        this.inPlace = inPlace;
        this.repositories = repositories;
        this.restores = restores;
        this.binaries = binaries;
        this.installations = installations;
        this.variables = variables;
    }

    /// Runs the read-only checks of an adopted cluster that has a backup and no recent result. Its
    /// owner changes the nodes without telling Quorate.
    public void refresh(Cluster cluster) throws IOException, InterruptedException {
        Instant oldest = cluster.clock().instant().minus(INTERVAL);
        if (!(cluster instanceof AdoptedCluster adopted)
                || RestoreReadiness.read(adopted.state())
                        .map(RestoreReadiness::at)
                        .filter(oldest::isBefore)
                        .isPresent()) {
            return;
        }
        if (FactReader.backups(cluster).newest().isPresent()) {
            var _ = checkLatest(cluster, ProgressListener.NONE);
        }
    }

    /// Runs the read-only checks for the latest restore point.
    ///
    /// @return empty if another operation is changing the cluster
    public Optional<RestoreReadiness> checkLatest(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        return check(cluster, Optional.empty(), Depth.READ_ONLY, progress);
    }

    /// Runs all checks for the point that a drill has restored.
    ///
    /// @return empty if another operation is changing the cluster
    public Optional<RestoreReadiness> checkFully(
            Cluster cluster, RestorePlan drilled, ProgressListener progress)
            throws IOException, InterruptedException {
        return check(cluster, Optional.of(drilled), Depth.FULL, progress);
    }

    private Optional<RestoreReadiness> check(
            Cluster cluster, Optional<RestorePlan> point, Depth depth, ProgressListener progress)
            throws IOException, InterruptedException {
        if (isChanging(cluster)) {
            return Optional.empty();
        }
        String spec = RestoreReadiness.subjectOf(cluster.state());
        var preflight = new RestorePreflight(cluster, cluster.spec(), binaries, depth, progress);
        var findings = new Findings(depth);
        Optional<Missing> setUp = missingSetUp(cluster);
        setUp.ifPresent(findings.missing::add);
        try (var _ = progress.task("Checking the prerequisites of a restore in place")) {
            findings.run(
                    Prerequisite.readOnly(
                            "the backup",
                            () ->
                                    checkPoint(
                                            preflight,
                                            point.isPresent()
                                                    ? point.get()
                                                    : newest(cluster, progress),
                                            setUp.isEmpty(),
                                            findings)));
        }
        if (findings.inconclusive || isChanging(cluster)) {
            return Optional.empty();
        }
        var result =
                new RestoreReadiness(
                        RestoreReadiness.FORMAT,
                        cluster.clock().instant(),
                        spec,
                        setUp.isEmpty(),
                        List.copyOf(findings.missing),
                        List.copyOf(findings.notChecked));
        if (!findings.ranAll) {
            result =
                    RestoreReadiness.read(cluster.state())
                            .map(result::keepingUnchecked)
                            .orElse(result);
        }
        try {
            result.write(cluster.state());
        } catch (IOException | OperatorException failed) {
            progress.warning(
                    "status will not show this preflight: "
                            + Errors.toOperatorException(failed).problem());
        }
        return Optional.of(result.withV2Keys(cluster.state()));
    }

    private void checkPoint(
            RestorePreflight preflight, RestorePlan point, boolean configured, Findings findings)
            throws InterruptedException {
        boolean reachedHosts =
                configured
                        && findings.run(
                                Prerequisite.readOnly(
                                        "the hosts",
                                        () ->
                                                inPlace.preflight(
                                                        preflight, point, findings::runAll)));
        if (!reachedHosts) {
            // Drills and rescues need the binaries in any case.
            findings.run(preflight.etcd(RestorePlan.backupVersion(point.point()).runnable()));
        }
    }

    private static boolean isChanging(Cluster cluster) throws IOException {
        return cluster.record().state() != ClusterRecord.State.ACTIVE
                || cluster.state()
                        .locks()
                        .holder(LockManager.Role.OPERATION)
                        .filter(holder -> !holder.yields())
                        .isPresent();
    }

    private RestorePlan newest(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        try (BackupScope scope =
                repositories.openForReading(cluster.name(), StoreChoice.CONFIGURED)) {
            RestoreService service = restores.apply(scope);
            var history = TrustedHistory.open(scope, cluster.clock(), ProgressListener.NONE);
            RestoreService.Outcome outcome = service.outline(history, new RestoreTarget.Newest());
            // The prerequisites do not depend on which history the operator chooses.
            if (outcome instanceof UnreachableTarget refused
                    && refused.reason() == ErrorCode.HISTORY_REPLACED) {
                RestorePreview.Point earlier = refused.nearest().before().orElseThrow();
                outcome =
                        service.outline(
                                history,
                                new RestoreTarget.Revision(
                                        earlier.revision(), Optional.of(earlier.lineage())));
            }
            RestorePlan plan =
                    switch (outcome) {
                        case RestoreService.Plan found -> found.restore();
                        case UnreachableTarget none -> throw none.error();
                    };
            Backup base = plan.point().chain().base();
            if (base.suspect()) {
                progress.warning(
                        "the preflight uses the suspect backup %s: %s"
                                .formatted(base.id(), base.suspicions().getFirst()));
            }
            return plan;
        }
    }

    /// Returns why an installation only backs up, if it does.
    private Optional<Missing> missingSetUp(Cluster cluster)
            throws IOException, InterruptedException {
        if (!(cluster instanceof AdoptedCluster adopted)) {
            return Optional.empty();
        }
        AdoptedAccess access = adopted.spec().access();
        Optional<Installation> installation = installations.find(access);
        if (installation.isPresent()) {
            Optional<Missing> withheld = installation.get().missingSetUp(adopted, variables);
            if (withheld.isPresent()) {
                return withheld;
            }
        }
        if (cluster.can(Capability.REPLACE_DATA)) {
            return Optional.empty();
        }
        if (access.restorableOnHosts()) {
            return Optional.of(
                    new Missing("the spec lists no hosts", AdoptedSteps.addHosts(adopted), true));
        }
        return Optional.of(
                new Missing(
                        "the spec names no kubeadm nodes, systemd unit or StatefulSet",
                        Subcommand.DR_RUNBOOK
                                .on(cluster.name())
                                .comment("shows how to restore by hand"),
                        true));
    }

    /// Collects the results of the checks that a depth allows.
    private static final class Findings {
        private final Depth depth;
        private final Set<Missing> missing = new LinkedHashSet<>();
        private final Set<String> notChecked = new LinkedHashSet<>();
        private boolean ranAll;

        /// Whether another operation was in the way.
        private boolean inconclusive;

        Findings(Depth depth) {
            this.depth = depth;
        }

        void runAll(List<Prerequisite> prerequisites, List<String> unchecked)
                throws InterruptedException {
            for (Prerequisite prerequisite : prerequisites) {
                if (prerequisite.readOnly()) {
                    run(prerequisite);
                }
            }
            // Without all rights, a check could create a Job that it cannot delete.
            ranAll = depth == Depth.FULL && missing.isEmpty();
            for (Prerequisite prerequisite : prerequisites) {
                if (prerequisite.readOnly()) {
                    continue;
                }
                if (ranAll) {
                    run(prerequisite);
                } else {
                    notChecked.add(prerequisite.subject());
                }
            }
            notChecked.addAll(unchecked);
        }

        /// Returns whether the prerequisite is met.
        boolean run(Prerequisite prerequisite) throws InterruptedException {
            try {
                prerequisite.check().run();
                return true;
            } catch (IOException | RuntimeException failed) {
                if (DrillJob.interrupted(failed)) {
                    throw new InterruptedException("the preflight was interrupted");
                }
                OperatorException error = Errors.toOperatorException(failed);
                inconclusive |=
                        error.failure() == Failure.BUSY || error.code() == ErrorCode.UNFINISHED;

                missing.add(
                        new Missing(
                                Missing.summary(error),
                                repair(error.remedy()),
                                prerequisite.readOnly()));
                return false;
            }
        }

        /// Returns the part of a remedy that repairs the problem. A remedy that repeats the restore
        /// ends with a way to run it in spite of the problem.
        private static Remedy repair(Remedy remedy) {
            Remedy own = remedy.without(step -> step.kind() == RemedyStep.Kind.REPEAT);
            if (!own.equals(remedy)) {
                return own.first();
            }
            return remedy.without(Remedy.RETRY.steps()::contains);
        }
    }
}
