package dev.quorate.restore.simulation;

import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ArchiverSetup;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.archiver.SteppedArchiver;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.simulation.Step.Action;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs the manager's backup, archive, verify, prune and restore actions, each as a new process.
final class Manager {
    /// Uses segments of a few revisions, merged in threes. Retries do not wait, because the model
    /// advances time itself.
    private static final ArchiveSettings ARCHIVE = often(ArchiveSettings.DEFAULT);

    private static final int PUBLISHED_MAX = 1_000;
    private static final int BASES_MAX = 20;
    private static final String VERSION = "simulated";
    private static final StoreAddress STORE = S3Options.NONE.address("s3://model");

    private final World world;
    private final RestoreDriver restoreDriver;

    Manager(World world, RestoreDriver restoreDriver) {
        this.world = world;
        this.restoreDriver = restoreDriver;
    }

    private static ArchiveSettings often(ArchiveSettings usual) {
        return new ArchiveSettings(
                Duration.ofDays(1),
                400,
                3,
                usual.spoolBytesMax(),
                usual.catchUpRevisionsMax(),
                usual.pollEvery(),
                usual.sampleEvery(),
                usual.listEvery(),
                usual.timeout(),
                Duration.ZERO);
    }

    void run(SimulatedProcess program, Action action, int size)
            throws IOException, InterruptedException {
        var store = world.hooks().store().apply(new FaultyStore(world, program));
        var site = world.currentCluster();
        switch (action) {
            case BACKUP ->
                    world.log(
                            "%s took a snapshot at revision %s",
                            program.name(),
                            capture(site, store).run(program, STORE).manifest().revision());
            case ARCHIVE -> archive(program, site, store);
            case VERIFY -> verify(program, site, store, size > 10 ? 100 : 5 * size);
            case PRUNE -> prune(program, site, store);
            case RESTORE -> restoreDriver.restore(site, store, size);
            case WRITE,
                    COMPACT,
                    ROLLBACK,
                    CORRUPT_OBJECT,
                    DELETE_OBJECT,
                    FORGE_BACKUP,
                    LOSE_LOCAL_STATE,
                    CORRUPT_SPOOL ->
                    throw new IllegalArgumentException(action + " is not a manager action");
        }
    }

    private SnapshotBackup capture(SourceCluster site, BackupStore store) {
        return new SnapshotBackup(
                site.cluster(),
                BackupRepository.open(store, site.name()),
                VERSION,
                world,
                TransferListener.none());
    }

    /// Drives the archiver between watch responses. Created first, because the archiver's client
    /// needs it.
    private static final class Turns {
        private @Nullable SteppedArchiver archiver;

        void stop() {
            if (archiver != null) {
                archiver.stop();
            }
        }

        void next(boolean calm) {
            if (calm) {
                stop();
            } else if (archiver != null) {
                try {
                    archiver.publish();
                } catch (InterruptedException interrupted) {
                    throw new IllegalStateException("unexpected interrupt", interrupted);
                }
            }
        }
    }

    private void archive(SimulatedProcess program, SourceCluster site, BackupStore store)
            throws IOException, InterruptedException {
        var cluster = site.cluster();
        var life = site.machine().serving().orElseThrow();
        var turns = new Turns();
        var etcd = new ModelEtcd(site.machine(), turns::next);
        program.onTrouble(turns::stop);
        var bases = new AtomicInteger();
        var archiver =
                new SteppedArchiver(
                        new ArchiverSetup(
                                cluster.record().uid(),
                                LineageId.of(life.clusterId(), cluster.record().incarnation()),
                                Incarnation.NONE,
                                etcd,
                                etcd,
                                () ->
                                        cluster.spec().hosts().stream()
                                                .map(Observer::endpoint)
                                                .toList(),
                                (_, findings) -> {
                                    if (bases.incrementAndGet() > BASES_MAX) {
                                        throw new Violation(
                                                "liveness",
                                                "the archiver keeps starting new chains");
                                    }
                                    return Base.of(
                                            capture(site, store)
                                                    .forArchiver(findings)
                                                    .run(program, STORE)
                                                    .manifest());
                                },
                                BackupRepository.open(store, site.name()),
                                ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                                STORE.id(),
                                site.key(),
                                new ChainKeys(cluster.state(), new AgeRecipients(List.of())),
                                cluster.state(),
                                program::check,
                                ARCHIVE,
                                world,
                                new WriterId("0a0b0c0d", "ops1")));
        turns.archiver = archiver;
        archiver.archive();
        archiver.takePendingSnapshot();
        var left = PUBLISHED_MAX;
        while (archiver.status().spooledSegments() > 0 && archiver.publish()) {
            if (--left == 0) {
                throw new IllegalStateException("the spool never drains");
            }
        }
        // A process with a failed read deletes nothing here. A long-running one would retry the
        // read.
        if (archiver.status().spooledSegments() == 0 && !program.missedResponse()) {
            archiver.cleanUp();
            archiver.cleanUp();
        }
        var status = archiver.status();
        world.log(
                "%s archived up to revision %d of %d, spooled segments: %d%s",
                program.name(),
                status.archivedRevision(),
                status.receivedRevision(),
                status.spooledSegments(),
                status.problem().map(problem -> ": " + problem).orElse(""));
    }

    private void verify(
            SimulatedProcess program, SourceCluster site, BackupStore store, int percent)
            throws IOException, InterruptedException {
        var findings =
                new RepositoryCheck(
                                BackupRepository.open(store, site.name()),
                                ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                                site.key().verifyingKey(),
                                new VerifyOptions(
                                        Optional.of(site.key()), VERSION, world, program::check),
                                RepositoryCheck.LocalState.NONE,
                                ScratchDirectory.at(site.cluster().state().scratch()),
                                TransferListener.none())
                        .run(percent, VerificationLevel.STRUCTURE);
        findings.problems().forEach(problem -> world.log("verify found: %s", problem));
        // Only a deletion outside the manager justifies this finding.
        findings.problems().stream()
                .filter(problem -> problem.problem().contains("snapshots before"))
                .filter(problem ->
                        !world.invariants().lostSnapshot(problem.affected().getFirst().lineage()))
                .findFirst()
                .ifPresent(alarm -> {
                    throw new Violation("no-false-alarm", alarm.toString());
                });
    }

    /// Keeps the data of a cluster that was rolled back, as `backup accept-loss` does. Until then,
    /// its backups are suspect.
    private void acceptRollbacks(SourceCluster site, BackupStore store)
            throws IOException, InterruptedException {
        VerifyingKey trusted = site.key().verifyingKey();
        var repository = BackupRepository.open(store, site.name()).trusting(trusted);
        Optional<Backup> newest =
                repository.catalog().awaitingAcceptance().filter(Backup::lostHistory);
        if (newest.isPresent()) {
            world.log("the operator accepts the loss");
            repository.record(
                    Suspicion.Acceptance.of(newest.get().manifest(), "test", world.instant()),
                    site.key());
        }
    }

    private void prune(SimulatedProcess program, SourceCluster site, BackupStore store)
            throws IOException, InterruptedException {
        acceptRollbacks(site, store);
        var retention =
                new Pruner(
                        BackupRepository.open(store, site.name()),
                        ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                        site.key(),
                        world.hooks().policy().apply(world.policy()),
                        world);
        var plan = world.hooks().plan().apply(retention.plan());
        var done = retention.execute(plan, program::check);
        world.log(
                "%s pruned backups: %d, segments: %d",
                program.name(), done.backups().size(), done.segments());
    }
}
