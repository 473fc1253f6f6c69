package dev.quorate.backup.store.fs;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.quorate.backup.store.DatedBytes;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;

/// A file descriptor, which refers to the same file whatever happens to its path. The JDK reports
/// change times only by path, so this class calls open(2) and uses the path in `/proc/self/fd`.
final class OpenFile implements AutoCloseable {
    /// `O_PATH | O_CLOEXEC` on amd64 and arm64. With `O_PATH`, a named pipe does not block the
    /// call.
    private static final int FLAGS = 0x200000 | 0x80000;

    private static final MethodHandle OPEN =
            link(
                    "open",
                    FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
                    Linker.Option.firstVariadicArg(2));
    private static final MethodHandle CLOSE = link("close", FunctionDescriptor.ofVoid(JAVA_INT));

    private final Path path;
    private final int descriptor;

    private OpenFile(Path path, int descriptor) {
        this.path = path;
        this.descriptor = descriptor;
    }

    @SuppressWarnings("restricted") // the launcher enables native access
    private static MethodHandle link(
            String name, FunctionDescriptor type, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }

    /// @throws NoSuchFileException if the file does not exist
    static OpenFile open(Path path) throws IOException {
        int descriptor;
        try (var arena = Arena.ofConfined()) {
            descriptor = (int) OPEN.invokeExact(arena.allocateFrom(path.toString()), FLAGS);
        } catch (Throwable impossible) {
            throw new IllegalStateException("cannot call open", impossible);
        }
        if (descriptor < 0) {
            // This reports the cause as the JDK's usual exception.
            var _ = Files.size(path);
            throw new IOException("cannot open " + path);
        }
        return new OpenFile(path, descriptor);
    }

    /// Reads at most `length` bytes, and then the change time, which thus covers a write during the
    /// read. The owner of a file can set its modification time, but not its change time.
    DatedBytes read(long offset, int length) throws IOException {
        Path file = Path.of("/proc/self/fd/" + descriptor);
        if (!Files.isRegularFile(file)) {
            throw new IOException(path + " is not a regular file, or /proc is not mounted");
        }
        try (var channel = FileChannel.open(file)) {
            byte[] bytes = Channels.newInputStream(channel.position(offset)).readNBytes(length);
            var changed = (FileTime) Files.getAttribute(file, "unix:ctime");
            return new DatedBytes(bytes, changed.toInstant());
        } catch (AccessDeniedException _) {
            throw new AccessDeniedException(path.toString());
        }
    }

    @Override
    public void close() {
        try {
            CLOSE.invokeExact(descriptor);
        } catch (Throwable impossible) {
            throw new IllegalStateException("cannot call close", impossible);
        }
    }
}
