package dev.quorate.restore.simulation;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ArchiverInTurns;
import dev.quorate.backup.archiver.ArchiverSetup;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.simulation.Step.Deed;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// What the manager's commands and its daemon do, each time as a new process.
final class Manager {
    /// Segments of a few revisions, of which every three are merged; trouble takes the time that
    /// the world gives it.
    private static final ArchiveSettings ARCHIVE = often(ArchiveSettings.DEFAULT);

    private static final int PUBLISHED_MAX = 1_000;
    private static final String VERSION = "simulated";
    private static final StoreAddress STORE = new StoreAddress.Directory(Path.of("/model"));

    private final World world;
    private final Restoring restoring;

    Manager(World world, Restoring restoring) {
        this.world = world;
        this.restoring = restoring;
    }

    private static ArchiveSettings often(ArchiveSettings usual) {
        return new ArchiveSettings(
                Duration.ofDays(1),
                400,
                3,
                usual.spoolBytesMax(),
                usual.catchUpRevisionsMax(),
                usual.lookEvery(),
                usual.sampleEvery(),
                usual.listEvery(),
                usual.patience(),
                Duration.ZERO);
    }

    void play(Program program, Deed deed, int size) throws IOException, InterruptedException {
        var store = world.flaws().store().apply(new Access(world, program));
        var site = world.site();
        switch (deed) {
            case BACKUP ->
                    world.tell(
                            "%s took %s", program.name(), backup(program, site, store).revision());
            case ARCHIVE -> archive(program, site, store);
            case VERIFY -> verify(program, site, store, size > 10 ? 100 : 5 * size);
            case PRUNE -> prune(program, site, store);
            case RESTORE -> restoring.restore(site, store, size);
            case WRITE, COMPACT, SET_BACK, ROT, VANISH, PLANT, FORGET, ROT_AT_HOME ->
                    throw new IllegalArgumentException(deed + " is nothing that a manager does");
        }
    }

    private Base backup(Program program, Site site, BackupStore store)
            throws IOException, InterruptedException {
        var capture =
                new SnapshotBackup(
                        site.cluster(),
                        BackupRepository.open(store, site.name()),
                        VERSION,
                        world,
                        TransferListener.none());
        var manifest = capture.run(program, STORE).manifest();
        return new Base(
                manifest.lineage(),
                manifest.revision(),
                manifest.compactRevision(),
                manifest.takenAt());
    }

    /// What an archiver does between what it is told. It is called before the archiver is there.
    private static final class Turns {
        private @Nullable ArchiverInTurns archiver;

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
                } catch (InterruptedException told) {
                    throw new IllegalStateException("nobody interrupts it", told);
                }
            }
        }
    }

    private void archive(Program program, Site site, BackupStore store)
            throws IOException, InterruptedException {
        var cluster = site.cluster();
        var life = site.machine().serving().orElseThrow();
        var turns = new Turns();
        var etcd = new ModelEtcd(site.machine(), turns::next);
        program.onTrouble(turns::stop);
        var archiver =
                new ArchiverInTurns(
                        new ArchiverSetup(
                                cluster.record().uid(),
                                LineageId.of(life.clusterId(), cluster.record().incarnation()),
                                etcd,
                                etcd,
                                () ->
                                        cluster.spec().hosts().stream()
                                                .map(Observer::endpoint)
                                                .toList(),
                                _ -> backup(program, site, store),
                                BackupRepository.open(store, site.name()),
                                ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                                STORE.identity(),
                                site.key(),
                                new ChainKeys(
                                        cluster.state().directory().resolve("chains"),
                                        new AgeRecipients(List.of())),
                                cluster.state().directory().resolve("spool"),
                                program::check,
                                ARCHIVE,
                                world));
        turns.archiver = archiver;
        archiver.archive();
        archiver.takeLateBase();
        var left = PUBLISHED_MAX;
        while (archiver.status().spooledSegments() > 0 && archiver.publish()) {
            if (--left == 0) {
                throw new IllegalStateException("the spool has no end");
            }
        }
        // Here a program that missed something deletes nothing; one that lives on would ask again.
        if (archiver.status().spooledSegments() == 0 && !program.blind()) {
            archiver.tidy();
            archiver.tidy();
        }
        var status = archiver.status();
        world.tell(
                "%s archived up to %d of %d; %d segments wait%s",
                program.name(),
                status.archivedRevision(),
                status.receivedRevision(),
                status.spooledSegments(),
                status.problem().map(problem -> ": " + problem).orElse(""));
    }

    private void verify(Program program, Site site, BackupStore store, int percent)
            throws IOException, InterruptedException {
        var findings =
                new RepositoryCheck(
                                BackupRepository.open(store, site.name()),
                                ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                                site.key().verifyingKey(),
                                new VerifyOptions(
                                        Optional.of(site.key()), VERSION, world, program::check),
                                RepositoryCheck.Known.NOTHING,
                                ScratchDirectory.at(site.cluster().state().scratch()),
                                TransferListener.none())
                        .run(percent, VerificationLevel.STRUCTURE);
        findings.problems().forEach(problem -> world.tell("found: %s", problem));
        // No store of this world loses a snapshot that was in it.
        findings.problems().stream()
                .filter(problem -> problem.problem().contains("snapshots before"))
                .findFirst()
                .ifPresent(alarm -> {
                    throw new Violation("false alarm", alarm.toString());
                });
    }

    private void prune(Program program, Site site, BackupStore store)
            throws IOException, InterruptedException {
        var retention =
                new Pruner(
                        BackupRepository.open(store, site.name()),
                        ChangeLog.open(store, site.name(), site.key().verifyingKey()),
                        site.key(),
                        world.flaws().policy().apply(world.policy()),
                        world);
        var plan = world.flaws().plan().apply(retention.plan());
        var done = retention.carryOut(plan, program::check);
        world.tell(
                "%s removed %d backups and %d segments",
                program.name(), done.backups().size(), done.segments());
    }
}
