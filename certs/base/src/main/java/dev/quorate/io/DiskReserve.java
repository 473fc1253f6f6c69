package dev.quorate.io;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import java.io.File;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/// Keeps part of every local file system free, because etcd may share it and exits when it is full.
///
/// Files are written through [#open], [#output] or [#copy], which stop before the reserve. Code
/// that knows a size in advance also calls [#require] first, and code that waits for a child
/// process calls it while it waits. Only small records may use the reserve, so that status, repair
/// and pruning work on a full disk. `ArchitectureRules` enforces this.
///
/// A refusal is an [OperatorException] with [ErrorCode#SCRATCH_SPACE]. It is not an `IOException`,
/// so that no reader mistakes it for damage in its input.
public final class DiskReserve {
    /// The entry in the details of a refusal that only the reserve has caused.
    public static final String DETAIL = "reserveBytes";

    /// etcd allocates its WAL in steps of 64 MB, and its database needs room to grow.
    private static final long BYTES_MIN = 128L << 20;

    private static final long BYTES_MAX = 1L << 30;

    // Like the disks, these belong to the whole process: a restore writes from many threads.
    private static final Map<Path, String> SETTINGS = new ConcurrentHashMap<>();
    private static final AtomicInteger SUSPENSIONS = new AtomicInteger();

    private DiskReserve() {}

    /// Records the variable, option or spec field that sets a directory. Refusals below it name
    /// that.
    public static void register(Path directory, String setting) {
        SETTINGS.put(directory.toAbsolutePath().normalize(), setting);
    }

    /// Lets this process use the reserve while a command runs, and returns the command's exit code.
    public static int suspendDuring(IntSupplier command) {
        SUSPENSIONS.incrementAndGet();
        try {
            return command.getAsInt();
        } finally {
            SUSPENSIONS.decrementAndGet();
        }
    }

    /// Returns the reserve in bytes: 5% of a file system, from 128 MiB to 1 GiB, but at most a
    /// third.
    static long bytesOf(long totalBytes) {
        return Math.min(Math.clamp(totalBytes / 20, BYTES_MIN, BYTES_MAX), totalBytes / 3);
    }

    /// Refuses unless `bytes` fit outside the reserve.
    ///
    /// @param directory need not exist yet
    public static void require(Path directory, long bytes) {
        var refusal = refusal(directory, bytes);
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    /// Refuses unless `bytes` fit on a member's disk, of which only the free space is known.
    ///
    /// @param freeBytes negative if it is unknown
    public static void requireOnHost(String place, long freeBytes, long bytes, Remedy remedy) {
        if (!hasRoomOnHost(freeBytes, bytes)) {
            throw notEnoughSpace(place, freeBytes, bytes, unlessSuspended(BYTES_MIN), remedy);
        }
    }

    /// Returns whether [#requireOnHost] would pass.
    public static boolean hasRoomOnHost(long freeBytes, long bytes) {
        return freeBytes < 0 || freeBytes - unlessSuspended(BYTES_MIN) >= bytes;
    }

    /// Returns whether `bytes` fit outside the reserve, for a writer that can do without them.
    public static boolean hasRoom(Path directory, long bytes) {
        return refusal(directory, bytes).isEmpty();
    }

    /// Returns the error that [#require] would throw.
    public static Optional<OperatorException> refusal(Path directory, long bytes) {
        var absolute = directory.toAbsolutePath().normalize();
        File disk = nearestExisting(absolute);
        long free = disk.getUsableSpace();
        long total = disk.getTotalSpace();
        long reserve = unlessSuspended(bytesOf(total));
        // Some FUSE file systems report no size.
        if (total == 0 || free - reserve >= bytes) {
            return Optional.empty();
        }
        return Optional.of(
                notEnoughSpace(absolute.toString(), free, bytes, reserve, remedy(absolute)));
    }

    /// Opens a file for writing. A new file gets mode 0600.
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        var all = new HashSet<>(List.of(options));
        all.add(StandardOpenOption.WRITE);
        return new ReserveChannel(
                FileChannel.open(file, all, DurableFiles.OWNER_FILE), new Meter(file));
    }

    /// Like [Files#newOutputStream]. Unlike a channel, the stream is not closed by an interrupt.
    public static OutputStream output(Path file, OpenOption... options) throws IOException {
        var meter = new Meter(file);
        return new FilterOutputStream(Files.newOutputStream(file, options)) {
            @Override
            public void write(int value) throws IOException {
                meter.admit(1);
                out.write(value);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                meter.admit(length);
                out.write(bytes, offset, length);
            }
        };
    }

    /// Writes a stream to a new file. After a refusal, the caller deletes the file.
    public static void copy(InputStream content, Path file) throws IOException {
        try (var out = output(file, StandardOpenOption.CREATE_NEW)) {
            content.transferTo(out);
        }
    }

    /// Copies a file with its permissions.
    public static void copy(Path source, Path target, LinkOption... options) throws IOException {
        new Meter(target)
                .admit(Files.readAttributes(source, BasicFileAttributes.class, options).size());
        Files.copy(source, target, options);
    }

    /// Checks the space for one file ahead of its writes, in steps, because a check on NFS is a
    /// request.
    static final class Meter {
        private static final long STEP_BYTES = 1 << 20;

        private final Path directory;
        private long admittedBytes;

        Meter(Path file) {
            Shutdown.blockIfExiting();
            this.directory = file.toAbsolutePath().resolveSibling("");
        }

        synchronized void admit(long bytes) {
            if (bytes > admittedBytes) {
                long step = Math.max(bytes, STEP_BYTES);
                require(directory, step);
                admittedBytes = step;
            }
            admittedBytes -= bytes;
        }
    }

    private static long unlessSuspended(long reserve) {
        return SUSPENSIONS.get() > 0 ? 0 : reserve;
    }

    /// Returns a `File`, because `Files.getFileStore` would read the mount table for each check.
    private static File nearestExisting(Path absolute) {
        var file = absolute.toFile();
        while (!file.exists()) {
            file = Objects.requireNonNull(file.getParentFile(), "the root directory exists");
        }
        return file;
    }

    private static Remedy remedy(Path directory) {
        for (var root = directory; root != null; root = root.getParent()) {
            var setting = SETTINGS.get(root);
            if (setting != null) {
                return Remedy.check(
                        "free up space for %s, or move to another disk with %s"
                                .formatted(directory, setting));
            }
        }
        return Remedy.check("free up space for " + directory);
    }

    private static OperatorException notEnoughSpace(
            String place, long free, long bytes, long reserve, Remedy remedy) {
        var problem = "not enough space in %s: %s free".formatted(place, Text.size(free));
        if (bytes > 0) {
            problem += ", %s required".formatted(Text.size(bytes));
        }
        if (reserve > 0) {
            problem += ", and %s must stay free for etcd".formatted(Text.size(reserve));
        }
        var error = ErrorCode.SCRATCH_SPACE.error(problem, remedy).with("requiredBytes", bytes);
        return bytes <= free ? error.with(DETAIL, reserve) : error;
    }
}
