package dev.quorate.manager.host;

/// The result of reading a member's identity record.
public sealed interface MemberRecord {
    record Absent() implements MemberRecord {}

    record Present(IdentityRecord identity) implements MemberRecord {}

    /// The record is corrupt, so the owner of the data is unknown. The member is not started and
    /// the record is not overwritten.
    ///
    /// @param problem the parse error
    record Corrupt(String problem) implements MemberRecord {}

    /// The record was written by a newer version of Quorate.
    ///
    /// @param format its format version, above [IdentityFormat#VERSION]
    record Newer(int format) implements MemberRecord {}
}
