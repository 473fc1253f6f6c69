package dev.quorate.backup.snapshot.rebuild;

import java.util.OptionalLong;
import java.util.stream.LongStream;

/// What is known of leases beside the history, which tells no more than on which of them keys hang.
public interface LeaseTtls {

    /// Knows of no lease.
    LeaseTtls UNKNOWN = leaseId -> OptionalLong.empty();

    /// The time granted to a lease, in seconds, as far as somebody asked while it lived.
    OptionalLong grantedSeconds(long leaseId);

    /// Leases that lived at the end of the history, whether keys hang on them or not. Their time
    /// counts against that of an older record.
    default LongStream living() {
        return LongStream.empty();
    }
}
