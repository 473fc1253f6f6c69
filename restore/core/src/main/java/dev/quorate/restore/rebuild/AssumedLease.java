package dev.quorate.restore.rebuild;

import java.util.List;

/// A restored lease that had ended before its TTL could be recorded. It gets the default TTL, which
/// keeps its data but may also revive a lock.
///
/// @param id in hexadecimal, as etcdctl prints it
/// @param keys the first of its keys, as [dev.quorate.KeyText] prints them
/// @param keyCount the number of all its keys
public record AssumedLease(String id, List<String> keys, long keyCount) {
    public AssumedLease {
        keys = List.copyOf(keys);
    }
}
