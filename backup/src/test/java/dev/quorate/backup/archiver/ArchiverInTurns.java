package dev.quorate.backup.archiver;

import dev.quorate.backup.status.ArchiverStatus;

import java.io.IOException;

/// An [Archiver] whose parts take turns on one thread, so that it does the same each time.
public final class ArchiverInTurns {
    private final Archiver archiver;

    public ArchiverInTurns(ArchiverSetup setup) {
        archiver = new Archiver(setup);
    }

    /// Follows the cluster until it is stopped, which its watch may do.
    public void archive() throws IOException, InterruptedException {
        archiver.archive();
    }

    /// Brings one segment into the store.
    ///
    /// @return whether the store took it, or there was none
    public boolean publish() throws InterruptedException {
        return archiver.publish();
    }

    /// Takes the snapshot that a chain lacks which has begun without one.
    public void takeLateBase() throws IOException, InterruptedException {
        archiver.takeLateBase();
    }

    public void tidy() throws IOException, InterruptedException {
        archiver.tidy();
    }

    public void stop() {
        archiver.stop();
    }

    public ArchiverStatus status() {
        return archiver.status();
    }
}
