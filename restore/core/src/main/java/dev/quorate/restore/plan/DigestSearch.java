package dev.quorate.restore.plan;

import java.io.IOException;
import java.util.OptionalLong;

/// Finds the keyspace digest of a restorable revision, which requires a download.
@FunctionalInterface
public interface DigestSearch {
    /// Returns the digest at the end of a chain, or empty if the backups do not show it.
    OptionalLong at(RestoreChain chain) throws IOException;
}
