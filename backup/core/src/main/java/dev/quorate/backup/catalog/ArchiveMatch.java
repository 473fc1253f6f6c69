package dev.quorate.backup.catalog;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.Versioned;

/// Records that a snapshot had the same keyspace digest as one archiver's changes. It is stored as
/// `matches/<lineage>/<revision>-<writer>.json`, and outlives a snapshot that is thinned.
///
/// @param writer the ID of the archiver's process; the record says nothing about other segments
/// @param digest as in the snapshot's manifest
@Versioned(format = 1, positive = "revision")
public record ArchiveMatch(
        LineageId lineage, long revision, String writer, PublishedDigest digest) {}
