package dev.quorate.tests.local.archive;

import dev.quorate.Clock;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.Archiver;
import dev.quorate.backup.archiver.ArchiverSetup;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.WatchSources;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;

/// The dependencies of an archiver, in the test process or in a child process.
public record ArchiverContext(
        Path root,
        SigningKey key,
        BackupStore store,
        Etcd etcd,
        WatchClient changes,
        LineageId lineage,
        WatchSources sources,
        AgeRecipients recipients) {
    public static final String CLUSTER = "bench";

    BackupRepository backups() {
        return BackupRepository.open(store, CLUSTER);
    }

    ChangeLog log() {
        return ChangeLog.open(store, CLUSTER, key.verifyingKey());
    }

    /// Returns the cluster's newest lineage according to the store.
    LineageId currentLineage() throws IOException {
        return backups().lineages(key.verifyingKey()).current(lineage);
    }

    /// Creates an archiver that is ready to run.
    ///
    /// @param spool any name other than `spool` selects the directory of another manager
    Archiver archiver(String spool, ArchiveSettings settings) {
        return archiver(spool, settings, InstantSource.system());
    }

    Archiver archiver(String spool, ArchiveSettings settings, InstantSource clock) {
        var state = new StoredClusterState(spool.equals("spool") ? root : root.resolve(spool));
        return new Archiver(
                new ArchiverSetup(
                        "uid",
                        lineage,
                        Incarnation.NONE,
                        changes,
                        etcd,
                        sources,
                        new TestBaseSnapshots(this, new HistoryLedger(state, "store")),
                        backups(),
                        log(),
                        "store",
                        key,
                        new ChainKeys(new StoredClusterState(root), recipients),
                        state,
                        () -> {},
                        settings,
                        Clock.of(clock),
                        WriterId.ofThisProcess()),
                ChangeListener.NONE);
    }

    /// Returns a copy that reaches the members through another client.
    ArchiverContext withWatchClient(WatchClient other, WatchSources members) {
        return new ArchiverContext(root, key, store, etcd, other, lineage, members, recipients);
    }

    /// Returns a copy that encrypts for other recipients.
    ArchiverContext withRecipients(AgeRecipients others) {
        return new ArchiverContext(root, key, store, etcd, changes, lineage, sources, others);
    }

    /// Returns a copy that writes to another store.
    ArchiverContext withStore(BackupStore other) {
        return new ArchiverContext(root, key, other, etcd, changes, lineage, sources, recipients);
    }
}
