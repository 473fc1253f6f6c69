package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.Deadline;
import dev.quorate.ErrorText;
import dev.quorate.NoticeListener;
import dev.quorate.Text;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Shutdown;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Deletes the files of every [ScratchDirectory], and first kills any etcd that runs on them. The
/// shutdown hook deletes the files of this process. A sweep at the start deletes those of killed
/// processes, which it finds through their [ScratchIndex].
///
/// A file is deleted only if its name has the process's [ScratchOwner]. The data of a real member
/// never has such a name.
public final class ScratchCleanup {
    /// A killed process exits immediately unless it is blocked on disk I/O.
    private static final Duration KILL_DEADLINE = Duration.ofSeconds(30);

    /// A disk that hangs must not hold up every command. The next sweep continues.
    private static final Duration SWEEP_DEADLINE = Duration.ofSeconds(15);

    /// A thread that had passed [Shutdown#blockIfExiting] can create one more file.
    private static final int ROUNDS_MAX = 3;

    private static volatile @Nullable ScratchCleanup installed;

    private final Path stateRoot;
    private final Path temporary;
    private final NoticeListener notices;
    private final Set<Path> directories = ConcurrentHashMap.newKeySet();
    private final Set<Path> indexed = ConcurrentHashMap.newKeySet();
    private final Thread sweep = Thread.ofPlatform().daemon().name("sweep").unstarted(this::sweep);
    private final Deadline sweepEnd = Deadline.after(SWEEP_DEADLINE);
    private volatile @Nullable ScratchIndex index;

    /// @param temporary holds the index if this user has no writable state directory
    ScratchCleanup(Path stateRoot, Path temporary, NoticeListener notices) {
        this.stateRoot = stateRoot;
        this.temporary = temporary;
        this.notices = notices;
    }

    /// Installs the shutdown hook, and starts the sweep in the background.
    public static void install(Path stateRoot, Path temporary, NoticeListener notices) {
        var cleanup = new ScratchCleanup(stateRoot, temporary, notices);
        installed = cleanup;
        cleanup.sweep.start();
        Shutdown.install(() -> {
            cleanup.deleteOwnFiles();
            awaitSweep();
        });
    }

    /// Records that this process is about to create a scratch file in a directory.
    static void track(Path directory) {
        ScratchCleanup cleanup = installed;
        if (cleanup != null) {
            awaitSweep();
            cleanup.add(directory.toAbsolutePath());
            Shutdown.blockIfExiting();
        }
    }

    /// Waits for the sweep, so that the files of a killed command do not count as used space.
    static void awaitSweep() {
        ScratchCleanup cleanup = installed;
        try {
            if (cleanup != null) {
                cleanup.sweep.join(Duration.ofNanos(cleanup.sweepEnd.remainingNanos()));
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Returns whether a process has an index, whose lock then decides whether it runs.
    static boolean isIndexed(ScratchOwner owner) {
        ScratchCleanup cleanup = installed;
        return cleanup != null && Files.exists(ScratchIndex.file(cleanup.stateRoot, owner));
    }

    private void add(Path directory) {
        for (Path name : directory) {
            if (ScratchOwner.current().owns(name)) {
                // It is deleted with the scratch directory that contains it.
                return;
            }
        }
        directories.add(directory);
        if (!indexed.contains(directory)) {
            addToIndex(directory);
        }
    }

    private synchronized void addToIndex(Path directory) {
        try {
            ScratchIndex own = index;
            if (own == null) {
                own = createIndex();
                index = own;
            }
            own.add(directory);
            indexed.add(directory);
        } catch (IOException _) {
            // A full disk must not stop a repair. The hook needs no index, and the next file tries
            // again.
        }
    }

    private ScratchIndex createIndex() throws IOException {
        // The dot makes a link to the state directory count as that directory.
        if (ScratchOwner.isOfThisUser(stateRoot.resolve(".")) && Files.isWritable(stateRoot)) {
            return ScratchIndex.create(stateRoot);
        }
        return ScratchIndex.create(temporary);
    }

    private void deleteOwnFiles() {
        boolean complete = true;
        for (Path directory : directories) {
            try {
                deleteOwnFilesIn(directory);
            } catch (IOException | InterruptedException failed) {
                warn(directory, failed);
                complete = false;
            }
        }
        ScratchIndex own = index;
        try {
            if (own != null && complete) {
                own.delete();
            }
        } catch (IOException _) {
            // The next sweep deletes it.
        }
    }

    private static void deleteOwnFilesIn(Path directory) throws IOException, InterruptedException {
        for (int round = 0; round < ROUNDS_MAX; round++) {
            for (Path file : filesOf(ScratchOwner.current(), directory)) {
                killProcesses(file);
                // The command could otherwise move half-deleted data into a member's directory.
                Path doomed = file.resolveSibling(file.getFileName() + ".deleting" + round);
                try {
                    DurableFiles.deleteTree(Files.move(file, doomed));
                } catch (NoSuchFileException _) {
                    // The command has deleted or moved it.
                } catch (IOException _) {
                    // A full disk may have no room for the new name.
                    DurableFiles.deleteTree(file);
                    DurableFiles.deleteTree(doomed);
                }
            }
        }
    }

    /// Deletes the files of this user's killed processes.
    void sweep() {
        for (Path place : List.of(stateRoot, temporary)) {
            try {
                for (Path file : list(place, ScratchIndex.GLOB)) {
                    ScratchOwner.of(file).ifPresent(owner -> sweep(file, owner));
                }
            } catch (IOException _) {
                // This user cannot have an index in a directory that it cannot read.
            }
        }
    }

    private void sweep(Path file, ScratchOwner owner) {
        // The copy of an index, in a copy of the state directory, has no lock.
        if (owner.isSeenRunning()
                || !ScratchOwner.isOfThisUser(file)
                || !Files.isRegularFile(file, NOFOLLOW_LINKS)
                || !Files.isWritable(file)) {
            return;
        }
        try {
            ScratchIndex.drain(
                    file,
                    directory -> {
                        for (Path left : filesOf(owner, directory)) {
                            deleteAbandoned(left);
                        }
                    });
        } catch (NoSuchFileException _) {
            // Another sweep was faster.
        } catch (IOException | InterruptedException | InvalidPathException failed) {
            notices.warning(
                    "cannot delete the scratch files of a killed command, whose directories are listed in %s: %s"
                            .formatted(file, Text.printable(ErrorText.of(failed))));
        }
    }

    /// Deletes a scratch file of a process that has exited, unless it is another user's.
    static void deleteAbandoned(Path file) throws IOException, InterruptedException {
        if (ScratchOwner.isOfThisUser(file)) {
            killProcesses(file);
            DurableFiles.deleteTree(file);
        }
    }

    private static void killProcesses(Path file) throws IOException, InterruptedException {
        if (Files.isDirectory(file, NOFOLLOW_LINKS)
                && !new EtcdProcesses(file).killAll(KILL_DEADLINE)) {
            throw new IOException("the etcd in %s does not exit".formatted(file));
        }
    }

    private static List<Path> filesOf(ScratchOwner owner, Path directory) throws IOException {
        return list(directory, "*").stream().filter(owner::owns).toList();
    }

    private static List<Path> list(Path directory, String glob) throws IOException {
        var files = new ArrayList<Path>();
        try (var entries = Files.newDirectoryStream(directory, glob)) {
            entries.forEach(files::add);
        } catch (NoSuchFileException _) {
            // It has no files.
        } catch (DirectoryIteratorException failed) {
            throw new IOException(failed.getCause());
        }
        return files;
    }

    private void warn(Path directory, Exception cause) {
        notices.warning(
                "cannot delete the scratch files in %s, which may have decrypted data: %s"
                        .formatted(directory, Text.printable(ErrorText.of(cause))));
    }
}
