package dev.quorate.manager.host.local;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecordFormat;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.RecordRules;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

/// Reads and writes the file that contains a member record.
public final class MemberRecordFile {
    private MemberRecordFile() {}

    public static RecordReading read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return new RecordReading.Absent();
        }
        if (!Files.isRegularFile(file)) {
            return new RecordReading.Corrupt("not a regular file");
        }
        return MemberRecordFormat.read(Files.readAllBytes(file));
    }

    /// Writes a permit, unless a first start here could harm an existing member. A delayed manager
    /// may make this call long after another manager's member has joined from here. Overwriting
    /// that member's record would prevent it from ever starting again.
    ///
    /// @throws OperatorException if a member is running here, has data here or has joined from here
    static void permit(MemberPaths paths, MemberRecord memberRecord) throws IOException {
        try (var _ =
                DirectoryLock.take(paths, "allow the first start of " + memberRecord.member())) {
            var file = paths.memberRecord();
            new RecordRules(file.toString(), memberRecord)
                    .requireVacant(
                            read(file), Files.exists(paths.member(), LinkOption.NOFOLLOW_LINKS));
            write(file, memberRecord);
        }
    }

    /// Records that a member has joined, unless the directory now belongs to another member.
    ///
    /// @throws OperatorException if the existing record belongs to another member
    static void recordJoined(Path file, MemberRecord memberRecord) throws IOException {
        new RecordRules(file.toString(), memberRecord).requireVacant(read(file), true);
        write(file, memberRecord);
    }

    /// Returns the command that stops the member of a data directory, or empty if no record
    /// identifies the member.
    static Optional<Remedy> stopCommand(MemberPaths paths) throws IOException {
        return read(paths.memberRecord()) instanceof RecordReading.Present(var known)
                ? Optional.of(Subcommand.MEMBER_STOP.on(known.cluster()).with(known.member()))
                : Optional.empty();
    }

    /// Writes a record, replacing an existing one only if it is readable.
    ///
    /// @throws OperatorException if the existing record is corrupt or has a newer format
    public static void write(Path file, MemberRecord memberRecord) throws IOException {
        new RecordRules(file.toString(), memberRecord).requireReadable(read(file));
        Files.createDirectories(file.toAbsolutePath().getParent());
        DurableFiles.replace(file, MemberRecordFormat.write(memberRecord));
    }
}
