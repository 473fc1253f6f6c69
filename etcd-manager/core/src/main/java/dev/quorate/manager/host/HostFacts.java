package dev.quorate.manager.host;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// The observed state of a member on its host: member record, process and data.
///
/// @param record the result of reading the member record
/// @param process the process that uses this data directory
/// @param data the state of the data directory
/// @param freeBytes free space on the data directory's file system; -1 if unknown
/// @param logTail the last lines of the member's log, newest last; empty while the process runs
/// @param failure why the last process exited, according to its log; [MemberFailure.Cause#NONE]
///   while it runs or if the log gives no reason
/// @param logEnd the index of the last Raft log entry; present only if the member is stopped or has
///   just started, because a running member's log grows
/// @param writer the owner of the data according to the WAL, regardless of the member record; empty
///   if the WAL is missing or unreadable
/// @param otherVolume a message if the data directory is on a different device than when the member
///   joined; empty if it is not, or if that is unknown
/// @param readOnly whether missing permissions, a full disk or a disk error prevent quarantining
///   the data; set only if there is a record and no process
/// @param unit empty if no service manager runs the member
/// @param token of the last manager that has changed or claimed the host
/// @param returned the quarantine directories whose reason [QuarantineName#isReturned] accepts
/// @param files listed at least while etcd is stopped or starting
public record HostFacts(
        RecordReading record,
        MemberProcess process,
        Data data,
        long freeBytes,
        List<String> logTail,
        MemberFailure failure,
        OptionalLong logEnd,
        Optional<Writer> writer,
        String otherVolume,
        boolean readOnly,
        Optional<Unit> unit,
        Optional<FencingToken> token,
        List<String> returned,
        DataFiles files) {
    private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08\\x0a-\\x1f\\x7f-\\x9f]");

    /// The length of `logTail`.
    public static final int LOG_LINES = 20;

    /// The free space that quarantining needs for a directory and a copy of the record.
    public static final long QUARANTINE_BYTES_MIN = 64 << 10;

    public HostFacts {
        logTail = List.copyOf(logTail);
        returned = List.copyOf(returned);
    }

    /// Splits a log into lines and replaces control characters with `?`. Keeps tabs, unlike
    /// `Text.printable`, because Go indents stack traces with them.
    public static List<String> logLines(String log) {
        return log.lines().map(line -> CONTROL.matcher(line).replaceAll("?")).toList();
    }

    /// The state of the member's systemd unit. While systemd is about to restart the member,
    /// `process` is `Running`.
    ///
    /// @param restarts the automatic restarts since the unit was last started by a command or at
    ///   boot
    /// @param drift one message per file or setting that was changed since Quorate wrote it
    /// @param epoch the highest lock epoch from which this host has accepted a change; 0 if none
    public record Unit(int restarts, List<String> drift, long epoch) {
        public Unit {
            drift = List.copyOf(drift);
        }
    }

    /// Creates the facts of a member that is not a systemd unit.
    public HostFacts(
            RecordReading record,
            MemberProcess process,
            Data data,
            long freeBytes,
            List<String> logTail,
            MemberFailure failure,
            OptionalLong logEnd,
            Optional<Writer> writer,
            String otherVolume,
            boolean readOnly) {
        this(
                record,
                process,
                data,
                freeBytes,
                logTail,
                failure,
                logEnd,
                writer,
                otherVolume,
                readOnly,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                DataFiles.NONE);
    }

    /// The member and cluster IDs in the WAL's metadata.
    public record Writer(MemberId member, long clusterId) {}

    /// Creates facts without WAL or volume information.
    public HostFacts(
            RecordReading record,
            MemberProcess process,
            Data data,
            long freeBytes,
            List<String> logTail,
            MemberFailure failure) {
        this(
                record,
                process,
                data,
                freeBytes,
                logTail,
                failure,
                OptionalLong.empty(),
                Optional.empty(),
                "",
                false);
    }

    /// Returns the member record if it exists and is readable.
    public Optional<MemberRecord> memberRecord() {
        return record instanceof RecordReading.Present(var memberRecord)
                ? Optional.of(memberRecord)
                : Optional.empty();
    }

    /// The process that uses the data directory.
    public sealed interface MemberProcess {
        record None() implements MemberProcess {}

        /// An etcd process on this data directory, whether or not Quorate started it.
        record Running(long pid, Instant startedAt, List<String> commandLine)
                implements MemberProcess {
            public Running {
                commandLine = List.copyOf(commandLine);
            }
        }
    }

    /// The state of the data directory.
    public enum Data {
        /// The directory does not exist or has no `member` subdirectory. Data was never written, or
        /// all of it is lost.
        NONE,
        /// `member/wal` contains at least one WAL segment.
        PRESENT,
        /// `member` exists without a WAL, after an interrupted start or a partial loss.
        PARTIAL,
        /// The path exists but is unreadable or is not a directory.
        UNREADABLE
    }
}
