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

/// Where a member's identity record is kept.
public final class IdentityFile {
    private IdentityFile() {}

    public static MemberRecord read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return new MemberRecord.Absent();
        }
        if (!Files.isRegularFile(file)) {
            return new MemberRecord.Damaged("it is not a file");
        }
        return IdentityFormat.read(Files.readAllBytes(file));
    }

    /// Writes a permit, if there is still nothing that a start on nothing could harm. The call of a
    /// manager that was held up may come when another has long had its member join here: over its
    /// record the permit would keep that member from ever starting again.
    ///
    /// @throws OperatorException when a member works here, has data here or has joined from here
    static void permit(MemberPaths paths, IdentityRecord identity) throws IOException {
        try (var _ = DirectoryLock.take(paths, "permit " + identity.member())) {
            var file = paths.identityRecord();
            if (Files.exists(paths.member(), LinkOption.NOFOLLOW_LINKS)) {
                throw occupied(file, identity, "cannot be a permit: there is data beside it");
            }
            if (read(file) instanceof MemberRecord.Present(var there)
                    && there.state() == IdentityRecord.State.JOINED) {
                throw occupied(
                        file,
                        identity,
                        "cannot be a permit: it says that %s has joined".formatted(there.member()));
            }
            write(file, identity);
        }
    }

    /// Writes down that a member has joined, unless the place is another's by now.
    ///
    /// @throws OperatorException when the record there is that of another member
    static void latch(Path file, IdentityRecord identity) throws IOException {
        if (read(file) instanceof MemberRecord.Present(var there)
                && !there.member().equals(identity.member())) {
            throw occupied(file, identity, "is that of %s by now".formatted(there.member()));
        }
        write(file, identity);
    }

    private static OperatorException occupied(Path file, IdentityRecord identity, String problem) {
        return refused(
                file,
                identity,
                ErrorCode.HOST_OCCUPIED,
                problem,
                "see what is there: quorate cluster status -c " + identity.cluster());
    }

    /// How a person stops the member of a data directory; empty when no record says whose it is.
    static Optional<String> toStop(MemberPaths paths) throws IOException {
        return read(paths.identityRecord()) instanceof MemberRecord.Present(var known)
                ? Optional.of(
                        "stop it first: quorate member stop %s -c %s"
                                .formatted(known.member(), known.cluster()))
                : Optional.empty();
    }

    /// Replaces a record that can be understood, or none.
    ///
    /// @throws OperatorException when the record there is damaged or newer than this program
    public static void write(Path file, IdentityRecord identity) throws IOException {
        switch (read(file)) {
            case MemberRecord.Absent() -> {}
            case MemberRecord.Present(_) -> {}
            case MemberRecord.Damaged(var problem) ->
                    throw refused(
                            file,
                            identity,
                            ErrorCode.RECORD_UNREADABLE,
                            "cannot be understood: " + problem,
                            "repair it by hand, or give the member a new id:"
                                    + " `quorate member replace %s -c %s`"
                                            .formatted(identity.member(), identity.cluster()));
            case MemberRecord.Newer(var format) ->
                    throw refused(
                            file,
                            identity,
                            ErrorCode.RECORD_NEWER,
                            "was written by a newer Quorate, in format " + format,
                            "use that Quorate, or a newer one; this is `quorate version`");
        }
        Files.createDirectories(file.toAbsolutePath().getParent());
        DurableFiles.replace(file, IdentityFormat.write(identity));
    }

    private static OperatorException refused(
            Path file, IdentityRecord identity, ErrorCode code, String problem, String remedy) {
        return new OperatorException(
                Failure.REFUSED,
                code,
                "the identity record %s of %s %s".formatted(file, identity.member(), problem),
                "the record is as it was",
                remedy);
    }
}
