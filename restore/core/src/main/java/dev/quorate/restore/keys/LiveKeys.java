package dev.quorate.restore.keys;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The keys of the cluster that a [KeyPlan] is for. Each call is one transaction, as in
/// [KeyClient]. A failure is an [dev.quorate.OperatorException].
public interface LiveKeys {
    List<Optional<KeyClient.Value>> read(List<byte[]> keys) throws InterruptedException;

    OptionalLong writeUnlessChanged(List<KeyClient.Write> writes)
            throws IOException, InterruptedException;

    /// Signals that etcd has refused a transaction of several keys for its size.
    final class TooLargeException extends RuntimeException {
        public TooLargeException(EtcdException cause) {
            super(cause);
        }
    }
}
