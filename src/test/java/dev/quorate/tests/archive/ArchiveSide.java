package dev.quorate.tests.archive;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.Archiver;
import dev.quorate.backup.archiver.ArchiverSetup;
import dev.quorate.backup.archiver.WatchSources;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.WatchClient;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;

/// What archivers work with, in the test's process or in another.
record ArchiveSide(
        Path root,
        SigningKey key,
        BackupStore store,
        Etcd etcd,
        WatchClient changes,
        LineageId lineage,
        WatchSources sources,
        AgeRecipients recipients) {
    static final String CLUSTER = "bench";

    BackupRepository backups() {
        return BackupRepository.open(store, CLUSTER);
    }

    ChangeLog log() {
        return ChangeLog.open(store, CLUSTER, key.verifyingKey());
    }

    /// The newest lineage of the cluster, as the store knows it.
    LineageId current() throws IOException {
        return backups().lineages(key.verifyingKey()).current(lineage);
    }

    /// One that works as soon as it is run.
    Archiver archiver(String spool, ArchiveSettings settings) {
        return new Archiver(
                new ArchiverSetup(
                        "uid",
                        lineage,
                        changes,
                        etcd,
                        sources,
                        new StreamedBases(this),
                        backups(),
                        log(),
                        "store",
                        key,
                        new ChainKeys(root.resolve("chains"), recipients),
                        root.resolve(spool),
                        () -> {},
                        settings,
                        InstantSource.system()));
    }

    /// The same with another way to the members.
    ArchiveSide through(WatchClient other, WatchSources members) {
        return new ArchiveSide(root, key, store, etcd, other, lineage, members, recipients);
    }

    /// The same, encrypted for others.
    ArchiveSide sealedFor(AgeRecipients others) {
        return new ArchiveSide(root, key, store, etcd, changes, lineage, sources, others);
    }

    /// The same with another store.
    ArchiveSide into(BackupStore other) {
        return new ArchiveSide(root, key, other, etcd, changes, lineage, sources, recipients);
    }
}
