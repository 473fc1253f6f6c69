package dev.quorate.manager.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.host.MemberRecord.State;

/// Decides whether a member record may be written.
///
/// @param file the record's location, for messages
/// @param memberRecord the new record
public record RecordRules(String file, MemberRecord memberRecord) {
    /// Returns whether the record allows a first start.
    public boolean isPermit() {
        return memberRecord.state() == State.PERMITTED || memberRecord.state() == State.PLACED;
    }

    /// Protects an existing member. A delayed manager may write long after another member has
    /// joined from this directory, and overwriting that member's record would prevent it from ever
    /// starting again.
    ///
    /// @throws OperatorException if the host belongs to another member
    public void requireVacant(RecordReading existing, boolean hasData) {
        if (isPermit() && hasData) {
            throw occupied("the data directory already contains data");
        }
        if (existing instanceof RecordReading.Present(var old)) {
            if (isPermit() && old.state() == State.JOINED) {
                throw occupied(
                        "%s has already joined the cluster from this directory"
                                .formatted(old.member()));
            }
            if (memberRecord.state() == State.JOINED
                    && !old.member().equals(memberRecord.member())) {
                throw occupied("the existing record belongs to %s".formatted(old.member()));
            }
        }
    }

    /// @throws OperatorException if the existing record is corrupt or has a newer format
    public void requireReadable(RecordReading existing) {
        switch (existing) {
            case RecordReading.Absent(), RecordReading.Present(_) -> {}
            case RecordReading.Corrupt(var problem) ->
                    throw refused(
                            ErrorCode.RECORD_MISMATCH,
                            "the existing record is corrupt: " + problem,
                            Remedy.check("repair the file by hand, or replace the member:")
                                    .then(
                                            Subcommand.MEMBER_REPLACE
                                                    .on(memberRecord.cluster())
                                                    .with(memberRecord.member())));
            case RecordReading.Newer(var format) ->
                    throw refused(
                            ErrorCode.STATE_TOO_NEW,
                            "the existing record was written by a newer version of Quorate, in"
                                    + " format "
                                    + format,
                            Remedy.check("upgrade Quorate")
                                    .then(
                                            Subcommand.VERSION
                                                    .run()
                                                    .comment("shows the installed version")));
        }
    }

    private OperatorException occupied(String problem) {
        return refused(
                ErrorCode.HOST_OCCUPIED,
                problem,
                Subcommand.CLUSTER_STATUS.on(memberRecord.cluster()));
    }

    private OperatorException refused(ErrorCode code, String problem, Remedy remedy) {
        return code.error(
                "cannot write the member record %s for %s: %s"
                        .formatted(file, memberRecord.member(), problem),
                "The record was not changed.",
                remedy);
    }
}
