package dev.quorate.backup.archiver;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.manager.etcd.EtcdException;

import java.io.IOException;

/// Runs the parts of an [Archiver] one at a time on a single thread, so that tests are
/// deterministic.
public final class SteppedArchiver {
    private final Archiver archiver;

    public SteppedArchiver(ArchiverSetup setup) {
        this(new Archiver(setup, ChangeListener.NONE));
    }

    public SteppedArchiver(Archiver archiver) {
        this.archiver = archiver;
    }

    public void poll() throws EtcdException, IOException, InterruptedException {
        archiver.poll();
    }

    public void pollUsers() throws EtcdException, IOException, InterruptedException {
        archiver.pollUsers();
    }

    /// Runs until interrupted, so it needs a thread of its own.
    public void fetchLeases() throws InterruptedException {
        archiver.fetchLeases();
    }

    /// Watches the cluster until the archiver is stopped, for example by the fake watch.
    public void archive() throws IOException, InterruptedException {
        archiver.archive();
    }

    /// Uploads one segment.
    ///
    /// @return true if the upload succeeded or the spool was empty
    public boolean publish() throws InterruptedException {
        return archiver.publish();
    }

    /// Takes the pending base snapshot, if any.
    public void takePendingSnapshot() throws IOException, InterruptedException {
        archiver.takePendingSnapshot();
    }

    /// Compares the chain with the snapshots and the store. The watch must be open.
    public void audit() throws EtcdException, IOException, InterruptedException {
        archiver.audit();
    }

    public void cleanUp() throws IOException, InterruptedException {
        archiver.cleanUp();
    }

    public void cleanUpIfUseful() throws InterruptedException {
        archiver.cleanUpIfUseful();
    }

    public void stop() {
        archiver.stop();
    }

    public ArchiverStatus status() {
        return archiver.status();
    }
}
