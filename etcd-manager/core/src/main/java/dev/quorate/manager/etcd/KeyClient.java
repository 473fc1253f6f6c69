package dev.quorate.manager.etcd;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A client that reads and writes keys in transactions. A transaction that exceeds one of etcd's
/// limits fails with [EtcdException.Kind#TOO_LARGE], and has no effect.
public interface KeyClient extends AutoCloseable {
    /// Reads keys at one revision. The result has an element for each key, which is empty if the
    /// key does not exist.
    List<Optional<Value>> read(List<byte[]> keys) throws EtcdException, InterruptedException;

    /// Makes all writes, unless a key has another revision than its write expects.
    ///
    /// @return the revision of the writes, or empty if nothing was written
    OptionalLong writeUnlessChanged(List<Write> writes) throws EtcdException, InterruptedException;

    @Override
    void close();

    /// @param lease the key's lease, or 0
    record Value(byte[] bytes, long modRevision, long lease) {}

    /// @param value empty to delete the key. A value is written without a lease.
    /// @param modRevision the expected revision; 0 if the key must not exist
    record Write(byte[] key, Optional<byte[]> value, long modRevision) {}
}
