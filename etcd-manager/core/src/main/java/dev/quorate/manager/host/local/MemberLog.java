package dev.quorate.manager.host.local;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostFacts;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Set;

/// A member's log file, which contains the output of the start guard and etcd.
///
/// It is a file because a pipe would fill up and block etcd while the manager is stopped.
final class MemberLog {
    private static final long ROTATE_ABOVE_BYTES = 64L << 20;
    private static final int READ_BYTES_MAX = 8 << 20;

    private final Path file;
    private final Path previous;

    MemberLog(MemberPaths paths) {
        this.file = paths.log();
        this.previous = paths.previousLog();
    }

    /// Rotates the file if it is too large, and creates it with owner-only permissions if it is
    /// missing.
    void prepare() throws IOException {
        if (size() > ROTATE_ABOVE_BYTES) {
            Files.move(file, previous, StandardCopyOption.ATOMIC_MOVE);
        }
        try {
            Files.createFile(file, DurableFiles.OWNER_FILE);
        } catch (FileAlreadyExistsException _) {
            // Append to the existing file.
        }
    }

    /// Rotates the log of a running member by copying and truncating it. etcd appends, so it
    /// continues at the new end. Only lines written between the copy and the truncation are lost;
    /// an interruption may duplicate lines. If the disk has no room for a copy, the log is
    /// discarded to leave the space to the member.
    void rotate() throws IOException {
        if (size() <= ROTATE_ABOVE_BYTES) {
            return;
        }
        if (!DiskReserve.hasRoom(file, ROTATE_ABOVE_BYTES)) {
            Files.deleteIfExists(previous);
            try (var log = FileChannel.open(file, WRITE)) {
                log.truncate(0);
            }
            return;
        }
        try (var log = FileChannel.open(file, READ, WRITE);
                var copy =
                        FileChannel.open(
                                previous,
                                Set.of(CREATE, TRUNCATE_EXISTING, WRITE),
                                DurableFiles.OWNER_FILE)) {
            var end = size();
            var copied = end - ROTATE_ABOVE_BYTES;
            while (copied < end) {
                copied += log.transferTo(copied, end - copied, copy);
                end = size();
            }
            // Otherwise a start has rotated the log in the meantime, and this is now the previous
            // file.
            if (copied == end) {
                log.truncate(0);
            }
        }
    }

    /// Returns the size in bytes, or 0 if there is no log.
    long size() throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    /// Returns the last lines, newest last, with control characters replaced by `?`.
    ///
    /// @param bytesMax the maximum number of bytes to read from the end of the file
    List<String> tail(int linesMax, int bytesMax) throws IOException {
        var size = size();
        var from = Math.max(0, size - Math.min(bytesMax, READ_BYTES_MAX));
        var lines = lines(from);
        // A read from the middle of the file starts with a partial line.
        var whole = from > 0 && lines.size() > 1 ? lines.subList(1, lines.size()) : lines;
        return List.copyOf(whole.subList(Math.max(0, whole.size() - linesMax), whole.size()));
    }

    /// Returns the guard's last message after a position in the file.
    String lastGuardLine(long from) throws IOException {
        return lines(from).stream()
                .filter(line -> line.startsWith(GuardScript.LOG_PREFIX))
                .map(line -> line.substring(GuardScript.LOG_PREFIX.length()))
                .reduce((_, later) -> later)
                .orElse("the start guard logged no reason");
    }

    private List<String> lines(long from) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        try (var channel = FileChannel.open(file, READ)) {
            var length = Math.clamp(channel.size() - from, 0, READ_BYTES_MAX);
            var buffer = ByteBuffer.allocate(length);
            while (buffer.hasRemaining() && channel.read(buffer, from + buffer.position()) >= 0) {}
            var text = new String(buffer.array(), 0, buffer.position(), StandardCharsets.UTF_8);
            return HostFacts.logLines(text);
        }
    }
}
