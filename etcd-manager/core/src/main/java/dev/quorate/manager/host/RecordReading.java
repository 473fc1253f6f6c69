package dev.quorate.manager.host;

/// The result of reading a member record.
public sealed interface RecordReading {
    record Absent() implements RecordReading {}

    record Present(MemberRecord memberRecord) implements RecordReading {}

    /// The record is corrupt, so the owner of the data is unknown. The member is not started and
    /// the record is not overwritten.
    ///
    /// @param problem the parse error
    record Corrupt(String problem) implements RecordReading {}

    /// The record was written by a newer version of Quorate.
    ///
    /// @param format its format version, above [MemberRecordFormat#VERSION]
    record Newer(int format) implements RecordReading {}
}
