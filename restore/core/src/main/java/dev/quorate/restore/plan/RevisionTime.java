package dev.quorate.restore.plan;

import java.time.Instant;

/// The interval in which a revision was committed, as observed by the archiver.
///
/// @param notBefore the earliest possible time
/// @param notAfter the time when the archiver received the revision
public record RevisionTime(long revision, Instant notBefore, Instant notAfter) {}
