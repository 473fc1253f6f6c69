package dev.quorate.manager.host.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.io.DurableFiles;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A file that lists the directories in which one process has scratch files. The process locks it
/// until it exits. Unlike a PID, the lock is also visible from another container.
///
/// Each directory is listed with the path that the process uses and with its real path. Every path
/// ends with a zero byte.
final class ScratchIndex {
    static final String GLOB = ".quorate-*-index";

    private final Path file;

    /// An interrupt would close a channel, and release the lock.
    private final FileOutputStream out;

    private ScratchIndex(Path file, FileOutputStream out) {
        this.file = file;
        this.out = out;
    }

    static Path file(Path place, ScratchOwner owner) {
        return place.resolve(".quorate-" + owner.id() + "-index");
    }

    /// Creates the index of this process.
    static ScratchIndex create(Path place) throws IOException {
        Path file = Files.createFile(file(place, ScratchOwner.current()), DurableFiles.OWNER_FILE);
        var out = new FileOutputStream(file.toFile(), /* append= */ true);
        try {
            if (out.getChannel().tryLock() == null || !Files.exists(file)) {
                throw new IOException("another process has taken %s for abandoned".formatted(file));
            }
            return new ScratchIndex(file, out);
        } catch (IOException failed) {
            out.close();
            Files.deleteIfExists(file);
            throw failed;
        }
    }

    /// Lists a directory durably, because scratch files also survive a power failure.
    void add(Path directory) throws IOException {
        out.write((directory + "\0" + directory.toRealPath() + "\0").getBytes(UTF_8));
        out.getFD().sync();
    }

    void delete() throws IOException {
        Files.deleteIfExists(file);
    }

    /// Deletes the scratch files of one directory.
    interface Deletion {
        void deleteIn(Path directory) throws IOException, InterruptedException;
    }

    /// Passes on the directories of another process and deletes its index, unless it is locked.
    static void drain(Path file, Deletion deletion) throws IOException, InterruptedException {
        try (var channel = FileChannel.open(file, READ, WRITE, NOFOLLOW_LINKS)) {
            if (channel.tryLock() == null) {
                return;
            }
            var content = new String(Channels.newInputStream(channel).readAllBytes(), UTF_8);
            for (Path directory : unchangedDirectories(content)) {
                deletion.deleteIn(directory);
            }
            Files.deleteIfExists(file);
        }
    }

    /// Leaves out a directory that is gone, or that a new link leads elsewhere.
    private static List<Path> unchangedDirectories(String content) throws IOException {
        // The last element is empty, or a path that a crash has cut off.
        String[] paths = content.split("\0", -1);
        var directories = new ArrayList<Path>();
        for (int i = 0; i + 2 < paths.length; i += 2) {
            Path directory = Path.of(paths[i]);
            try {
                if (directory.toRealPath().equals(Path.of(paths[i + 1]))) {
                    directories.add(directory);
                }
            } catch (NoSuchFileException _) {
                // Its files are gone too.
            }
        }
        return directories;
    }
}
