package dev.quorate.manager.host.local;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.IdentityFormat;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.host.MemberRecord;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

/// Reads and writes the file that contains a member's identity record.
public final class IdentityFile {
    private IdentityFile() {}

    public static MemberRecord read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return new MemberRecord.Absent();
        }
        if (!Files.isRegularFile(file)) {
            return new MemberRecord.Corrupt("not a regular file");
        }
        return IdentityFormat.read(Files.readAllBytes(file));
    }

    /// Writes a permit, unless a first start here could harm an existing member. A delayed manager
    /// may make this call long after another manager's member has joined from here. Overwriting
    /// that member's record would prevent it from ever starting again.
    ///
    /// @throws OperatorException if a member is running here, has data here or has joined from here
    static void permit(MemberPaths paths, IdentityRecord identity) throws IOException {
        try (var _ = DirectoryLock.take(paths, "allow the first start of " + identity.member())) {
            var file = paths.identityRecord();
            if (Files.exists(paths.member(), LinkOption.NOFOLLOW_LINKS)) {
                throw occupied(file, identity, "the data directory already contains data");
            }
            if (read(file) instanceof MemberRecord.Present(var existing)
                    && existing.state() == IdentityRecord.State.JOINED) {
                throw occupied(
                        file,
                        identity,
                        "%s has already joined the cluster from this directory"
                                .formatted(existing.member()));
            }
            write(file, identity);
        }
    }

    /// Records that a member has joined, unless the directory now belongs to another member.
    ///
    /// @throws OperatorException if the existing record belongs to another member
    static void recordJoined(Path file, IdentityRecord identity) throws IOException {
        if (read(file) instanceof MemberRecord.Present(var existing)
                && !existing.member().equals(identity.member())) {
            throw occupied(
                    file,
                    identity,
                    "the existing record belongs to %s".formatted(existing.member()));
        }
        write(file, identity);
    }

    private static OperatorException occupied(Path file, IdentityRecord identity, String problem) {
        return refused(
                file,
                identity,
                ErrorCode.HOST_OCCUPIED,
                problem,
                "quorate cluster status -c " + identity.cluster());
    }

    /// Returns the command that stops the member of a data directory, or empty if no record
    /// identifies the member.
    static Optional<String> stopCommand(MemberPaths paths) throws IOException {
        return read(paths.identityRecord()) instanceof MemberRecord.Present(var known)
                ? Optional.of(
                        "quorate member stop %s -c %s".formatted(known.member(), known.cluster()))
                : Optional.empty();
    }

    /// Writes a record, replacing an existing one only if it is readable.
    ///
    /// @throws OperatorException if the existing record is corrupt or has a newer format
    public static void write(Path file, IdentityRecord identity) throws IOException {
        switch (read(file)) {
            case MemberRecord.Absent() -> {}
            case MemberRecord.Present(_) -> {}
            case MemberRecord.Corrupt(var problem) ->
                    throw refused(
                            file,
                            identity,
                            ErrorCode.RECORD_UNREADABLE,
                            "the existing record is corrupt: " + problem,
                            "repair the file by hand, or replace the member:\n"
                                    + "quorate member replace %s -c %s"
                                            .formatted(identity.member(), identity.cluster()));
            case MemberRecord.Newer(var format) ->
                    throw refused(
                            file,
                            identity,
                            ErrorCode.RECORD_NEWER,
                            "the existing record was written by a newer version of Quorate, in"
                                    + " format "
                                    + format,
                            "upgrade Quorate\nquorate version  # shows the installed version");
        }
        Files.createDirectories(file.toAbsolutePath().getParent());
        DurableFiles.replace(file, IdentityFormat.write(identity));
    }

    private static OperatorException refused(
            Path file, IdentityRecord identity, ErrorCode code, String problem, String remedy) {
        return new OperatorException(
                Failure.REFUSED,
                code,
                "cannot write the identity record %s for %s: %s"
                        .formatted(file, identity.member(), problem),
                "The record was not changed.",
                remedy);
    }
}
