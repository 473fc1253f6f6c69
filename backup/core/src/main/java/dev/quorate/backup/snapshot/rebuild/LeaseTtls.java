package dev.quorate.backup.snapshot.rebuild;

import java.util.OptionalLong;
import java.util.stream.LongStream;

/// Provides lease information that the history lacks. The history records only each key's lease ID.
public interface LeaseTtls {

    /// Provides no information.
    LeaseTtls UNKNOWN = leaseId -> OptionalLong.empty();

    /// Returns a lease's granted TTL in seconds, if it was queried while the lease existed.
    OptionalLong grantedSeconds(long leaseId);

    /// Returns the leases that existed at the end of the history, with or without keys. Their TTLs
    /// override those in older records.
    default LongStream liveLeases() {
        return LongStream.empty();
    }
}
