package dev.quorate.backup.catalog;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;

import java.time.Instant;
import java.util.Optional;

/// Records that an archiver has seen users or roles that the newest snapshot lacks. It is stored as
/// `auth/<lineage>/<revision>-<time>.json`. Such a change creates no revision, so no segment shows
/// it until a key changes, and its snapshot may be delayed or fail.
///
/// @param writer the ID of the archiver's process, which tells the branches of a fork apart
/// @param auth the new state
/// @param revision the cluster's revision just after the change was seen
/// @param seenAt a time by which the change had happened
/// @param before the last poll that found the state of a snapshot; empty if this archiver had none
@Versioned(format = 1, positive = "revision")
public record AuthChange(
        LineageId lineage,
        String writer,
        Manifest.Auth auth,
        long revision,
        Instant seenAt,
        Optional<Before> before) {
    /// @param at a time at or after which the cluster still had this state
    public record Before(Manifest.Auth auth, Instant at) {}
}
