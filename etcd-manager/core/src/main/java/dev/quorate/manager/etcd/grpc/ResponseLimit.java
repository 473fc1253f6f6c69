package dev.quorate.manager.etcd.grpc;

import dev.quorate.Text;
import dev.quorate.manager.etcd.EtcdException;

/// Limits the size of etcd's responses, each of which is held in memory more than once.
final class ResponseLimit {
    /// The limit for a response that can be requested again in smaller parts. gRPC's default of 4
    /// MiB is too small, and a command has a heap of 256 MiB.
    static final int USUAL_BYTES = 64 << 20;

    /// The limit for a watch fragment or a single key. Both can be as large as etcd's
    /// `--max-request-bytes` (`server/etcdserver/api/v3rpc/watch.go`, sendFragments, 3.4 to 3.7).
    /// With the daemon's heap, that flag may be 100 MiB. No event of an archive exceeds 256 MiB.
    static final int INDIVISIBLE_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 4, USUAL_BYTES, 256 << 20);

    private ResponseLimit() {}

    /// Adds the cause and the fix to the failure of a response that cannot be divided.
    static EtcdException explain(EtcdException failure, int limit) {
        if (failure.kind() != EtcdException.Kind.TOO_LARGE) {
            return failure;
        }
        return new EtcdException(
                failure.kind(),
                "%s; etcd's --max-request-bytes allows responses above Quorate's limit of %s, so lower that flag or raise the heap with QUORATE_JAVA_OPTS=-Xmx2g"
                        .formatted(failure.getMessage(), Text.size(limit)),
                failure);
    }
}
