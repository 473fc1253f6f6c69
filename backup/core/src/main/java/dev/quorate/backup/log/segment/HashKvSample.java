package dev.quorate.backup.log.segment;

import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;

/// One member's HashKV response, stored with the archived changes up to its revision.
///
/// @param compactRevision the member's compact revision; samples are comparable only if it is equal
public record HashKvSample(
        MemberId member, long revision, long compactRevision, int hash, Instant at) {}
