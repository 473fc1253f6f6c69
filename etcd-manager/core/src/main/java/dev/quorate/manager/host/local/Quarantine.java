package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Moves a member's data to a quarantine directory, where etcd does not use it.
///
/// The record is copied first, then the data is moved, and the original record is deleted last. The
/// data therefore always has its record with it, and an emptied directory always shows which member
/// owned it. The next call completes an interrupted one.
final class Quarantine {
    private static final String MEMBER = "member";
    private static final String RECORD = "quorate.json";

    private final InstantSource time;
    private final ProcessTable processes;
    private final Consumer<Step> done;

    /// The durable steps of quarantining, in order.
    enum Step {
        DIRECTORY_MADE,
        RECORD_COPIED,
        DATA_MOVED,
        RECORD_REMOVED
    }

    /// @param done called after each step
    Quarantine(InstantSource time, ProcessTable processes, Consumer<Step> done) {
        this.time = time;
        this.processes = processes;
        this.done = done;
    }

    /// @return the quarantine directory, or empty if there was no data and no record
    /// @throws OperatorException if the data is in use or cannot be moved
    Optional<Path> quarantine(MemberPaths paths, String reason) throws IOException {
        try {
            return move(paths, reason);
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException | UncheckedIOException cause) {
            throw moveFailed(paths, cause);
        }
    }

    private Optional<Path> move(MemberPaths paths, String reason) throws IOException {
        try (var _ = DirectoryLock.take(paths, "quarantine the data")) {
            var user = processes.member(paths);
            if (user.isPresent()) {
                throw inUse(
                        paths.dataDir(),
                        user.get(),
                        "quarantine the data",
                        MemberRecordFile.stopCommand(paths)
                                .orElseGet(() -> killCommand(user.get())));
            }
            var hasData = !Files.notExists(paths.member(), NOFOLLOW_LINKS);
            var record = recordBytes(paths.memberRecord());
            if (!hasData && record.length == 0) {
                return Optional.empty();
            }
            var unfinished = unfinished(paths, record, hasData);
            var target = unfinished.isPresent() ? unfinished.get() : make(paths, reason);
            done.accept(Step.DIRECTORY_MADE);
            if (record.length > 0) {
                DurableFiles.replace(target.resolve(RECORD), record);
            }
            done.accept(Step.RECORD_COPIED);
            if (hasData) {
                DurableFiles.rename(paths.member(), target.resolve(MEMBER));
            }
            done.accept(Step.DATA_MOVED);
            if (Files.deleteIfExists(paths.memberRecord())) {
                DurableFiles.syncParent(paths.memberRecord());
            }
            done.accept(Step.RECORD_REMOVED);
            return Optional.of(target);
        }
    }

    /// Lists the quarantined data, oldest first.
    List<QuarantinedData> list(MemberPaths paths) throws IOException {
        if (!Files.isDirectory(paths.dataDir())) {
            return List.of();
        }
        var found = new java.util.ArrayList<QuarantinedData>();
        for (var directory : directories(paths)) {
            var name = QuarantineName.parse(String.valueOf(directory.getFileName())).orElseThrow();
            found.add(
                    new QuarantinedData(
                            new HostPath(directory.toString()),
                            FileTree.bytes(directory),
                            name.when(),
                            name.reason(),
                            MemberRecordFile.read(directory.resolve(RECORD))));
        }
        return List.copyOf(found);
    }

    /// Permanently deletes quarantined data.
    ///
    /// @param name as returned by [QuarantinedData#name()]; paths are rejected
    void purge(MemberPaths paths, String name) throws IOException {
        var directory = paths.dataDir().resolve(name);
        if (QuarantineName.parse(name).isEmpty() || !Files.isDirectory(directory, NOFOLLOW_LINKS)) {
            throw ErrorCode.NOT_FOUND.error(
                    "%s contains no quarantined data named '%s'".formatted(paths.dataDir(), name),
                    "Nothing was deleted.",
                    Subcommand.MEMBER_QUARANTINE_LIST.on("NAME"));
        }
        var user = processes.etcdOn(directory);
        if (user.isPresent()) {
            throw inUse(
                    directory, user.get(), "delete the quarantined data", killCommand(user.get()));
        }
        DurableFiles.deleteTree(directory);
        DurableFiles.sync(paths.dataDir());
    }

    /// Finds the quarantine directory of an interrupted call. If it has no data, the call stopped
    /// before the move and the directory is reused. If it has data and a copy of the current
    /// record, only the original record remains to be deleted.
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

    /// Returns the names for [HostFacts#returned].
    static List<String> returned(MemberPaths paths) throws IOException {
        try {
            return directories(paths).stream()
                    .flatMap(directory -> nameOf(directory).stream())
                    .filter(name -> QuarantineName.isReturned(name.reason()))
                    .map(QuarantineName::toString)
                    .toList();
        } catch (NoSuchFileException deleted) {
            return List.of();
        }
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
            Path directory, ProcessTable.Entry user, String action, Remedy remedy) {
        return ErrorCode.DATA_IN_USE.error(
                "cannot %s: etcd (PID %d) is running on %s"
                        .formatted(action, user.pid(), directory),
                "Nothing was moved or deleted.",
                remedy);
    }

    /// Returns the error for data that cannot be quarantined. The remedy suggests moving the record
    /// away, which releases the host so that other operations are not blocked.
    private static OperatorException moveFailed(MemberPaths paths, Exception cause) {
        return ErrorCode.HOST_NOT_WRITABLE.error(
                "cannot quarantine the data in %s: %s".formatted(paths.dataDir(), describe(cause)),
                "Nothing was deleted.",
                Remedy.check("give this user write access to the directory")
                        .then(
                                Remedy.check(
                                        "if a disk error made it read-only, unmount it, repair it"
                                                + " and mount it again"))
                        .then(
                                Remedy.shell(
                                                "mv '%s' '%s.lost'"
                                                        .formatted(
                                                                paths.memberRecord(),
                                                                paths.memberRecord()))
                                        .comment("only if the disk is lost"))
                        .then(Remedy.RETRY),
                cause);
    }

    /// Adds the reason for exceptions whose message is only a path.
    private static String describe(Exception cause) {
        return switch (cause) {
            case AccessDeniedException denied -> denied.getFile() + ": permission denied";
            case FileAlreadyExistsException there ->
                    there.getFile() + " is not a readable directory";
            default -> String.valueOf(cause.getMessage());
        };
    }

    private static Remedy killCommand(ProcessTable.Entry user) {
        return Remedy.shell("kill " + user.pid()).comment("check who owns this process first");
    }
}
