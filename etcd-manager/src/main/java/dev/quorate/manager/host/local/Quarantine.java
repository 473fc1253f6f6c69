package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Moves a member's data out of etcd's sight without losing it.
///
/// The aside directory gets the record first, then the data; the record beside the data directory
/// goes last. So at every moment there is either the old pair of record and data in its place, or
/// the data aside with its record, and a directory without data is never left with no trace of
/// whose it was. A call that was interrupted is finished by the next.
final class Quarantine {
    private static final String MEMBER = "member";
    private static final String RECORD = "quorate.json";

    private final InstantSource time;
    private final ProcessTable processes;
    private final Consumer<Step> done;

    /// What is durable after each step of setting aside, in their order.
    enum Step {
        DIRECTORY_MADE,
        RECORD_COPIED,
        DATA_MOVED,
        RECORD_REMOVED
    }

    /// @param done told after each step
    Quarantine(InstantSource time, ProcessTable processes, Consumer<Step> done) {
        this.time = time;
        this.processes = processes;
        this.done = done;
    }

    /// @return the directory that now holds data or record or both; empty when there was neither
    /// @throws OperatorException when a process works on it, or its disk does not let it be moved
    Optional<Path> setAside(MemberPaths paths, String reason) throws IOException {
        try {
            return move(paths, reason);
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException | UncheckedIOException immovable) {
            throw stuck(paths, immovable);
        }
    }

    private Optional<Path> move(MemberPaths paths, String reason) throws IOException {
        try (var _ = DirectoryLock.take(paths, "set data aside")) {
            var user = processes.member(paths);
            if (user.isPresent()) {
                throw inUse(
                        paths.dataDir(),
                        user.get(),
                        "set data aside",
                        IdentityFile.toStop(paths).orElseGet(() -> end(user.get())));
            }
            var hasData = !Files.notExists(paths.member(), NOFOLLOW_LINKS);
            var record = recordBytes(paths.identityRecord());
            if (!hasData && record.length == 0) {
                return Optional.empty();
            }
            var unfinished = unfinished(paths, record, hasData);
            var aside = unfinished.isPresent() ? unfinished.get() : make(paths, reason);
            done.accept(Step.DIRECTORY_MADE);
            if (record.length > 0) {
                DurableFiles.replace(aside.resolve(RECORD), record);
            }
            done.accept(Step.RECORD_COPIED);
            if (hasData) {
                DurableFiles.rename(paths.member(), aside.resolve(MEMBER));
            }
            done.accept(Step.DATA_MOVED);
            if (Files.deleteIfExists(paths.identityRecord())) {
                DurableFiles.syncParent(paths.identityRecord());
            }
            done.accept(Step.RECORD_REMOVED);
            return Optional.of(aside);
        }
    }

    /// Oldest first.
    List<QuarantinedData> list(MemberPaths paths) throws IOException {
        if (!Files.isDirectory(paths.dataDir())) {
            return List.of();
        }
        var found = new java.util.ArrayList<QuarantinedData>();
        for (var directory : directories(paths)) {
            var name = QuarantineName.parse(String.valueOf(directory.getFileName())).orElseThrow();
            found.add(
                    new QuarantinedData(
                            directory,
                            FileTree.bytes(directory),
                            name.when(),
                            name.reason(),
                            IdentityFile.read(directory.resolve(RECORD))));
        }
        return List.copyOf(found);
    }

    /// Deletes data that was set aside, for good.
    ///
    /// @param name as [QuarantinedData#name()] gives it; a path is none
    void purge(MemberPaths paths, String name) throws IOException {
        var directory = paths.dataDir().resolve(name);
        if (QuarantineName.parse(name).isEmpty() || !Files.isDirectory(directory, NOFOLLOW_LINKS)) {
            throw new OperatorException(
                    Failure.NOT_FOUND,
                    ErrorCode.QUARANTINE_NOT_FOUND,
                    "%s holds no data set aside as '%s'".formatted(paths.dataDir(), name),
                    "nothing was deleted",
                    "take a name from `quorate member quarantine list -c NAME`");
        }
        var user = processes.etcdOn(directory);
        if (user.isPresent()) {
            throw inUse(directory, user.get(), "delete it", end(user.get()));
        }
        DurableFiles.deleteTree(directory);
        DurableFiles.sync(paths.dataDir());
    }

    /// The aside that an interrupted call has made. Without data it was interrupted before the move
    /// and is used now; with data and the very record that is still beside the directory, all that
    /// is left to do is to remove that.
    private static Optional<Path> unfinished(MemberPaths paths, byte[] record, boolean hasData)
            throws IOException {
        for (var directory : directories(paths).reversed()) {
            var copy = recordBytes(directory.resolve(RECORD));
            var holdsData = Files.exists(directory.resolve(MEMBER), NOFOLLOW_LINKS);
            var sameRecord = copy.length > 0 && Arrays.equals(copy, record);
            if (holdsData ? !hasData && sameRecord : copy.length == 0 || sameRecord) {
                return Optional.of(directory);
            }
        }
        return Optional.empty();
    }

    private Path make(MemberPaths paths, String reason) throws IOException {
        var fresh = !Files.exists(paths.dataDir());
        Files.createDirectories(paths.dataDir(), DurableFiles.OWNER_DIRECTORY);
        if (fresh) {
            DurableFiles.syncParent(paths.dataDir());
        }
        var name = QuarantineName.of(time.instant(), reason);
        var directory = paths.dataDir().resolve(name.toString());
        for (var number = 2; Files.exists(directory, NOFOLLOW_LINKS); number++) {
            directory = paths.dataDir().resolve(name.numbered(number).toString());
        }
        Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
        DurableFiles.syncParent(directory);
        return directory;
    }

    private static List<Path> directories(MemberPaths paths) throws IOException {
        if (!Files.isDirectory(paths.dataDir())) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(paths.dataDir())) {
            return entries.filter(entry -> nameOf(entry).isPresent())
                    .filter(entry -> Files.isDirectory(entry, NOFOLLOW_LINKS))
                    .sorted(
                            Comparator.comparing((Path entry) ->
                                            nameOf(entry)
                                                    .map(QuarantineName::when)
                                                    .orElse(Instant.MIN))
                                    .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    private static Optional<QuarantineName> nameOf(Path entry) {
        return QuarantineName.parse(String.valueOf(entry.getFileName()));
    }

    private static byte[] recordBytes(Path file) throws IOException {
        return Files.isRegularFile(file) ? Files.readAllBytes(file) : new byte[0];
    }

    private static OperatorException inUse(
            Path directory, ProcessTable.Entry user, String intention, String remedy) {
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.DATA_IN_USE,
                "cannot %s: etcd, pid %d, runs on %s".formatted(intention, user.pid(), directory),
                "nothing was moved or deleted",
                remedy);
    }

    /// Without its record the place is nobody's any more, and others are not kept waiting for it.
    private static OperatorException stuck(MemberPaths paths, Exception immovable) {
        return new OperatorException(
                Failure.HOST_ACCESS,
                ErrorCode.HOST_NOT_WRITABLE,
                "the data in %s cannot be set aside: %s".formatted(paths.dataDir(), why(immovable)),
                "nothing was deleted",
                ("let this user write there, or, if that disk is lost, put the record beside it"
                                + " away: mv '%1$s' '%1$s.lost'; if all is read-only since an error"
                                + " of the disk, unmount it, and mount it again once it is mended;"
                                + " then run the same command again")
                        .formatted(paths.identityRecord()),
                immovable);
    }

    /// Some exceptions tell by their class alone what happened.
    private static String why(Exception immovable) {
        return switch (immovable) {
            case AccessDeniedException denied ->
                    denied.getFile() + " may not be changed by this user";
            case FileAlreadyExistsException there ->
                    there.getFile() + " is no directory that can be read";
            default -> String.valueOf(immovable.getMessage());
        };
    }

    private static String end(ProcessTable.Entry user) {
        return "see whose it is, and end it first: kill %d".formatted(user.pid());
    }
}
