package dev.quorate.manager.etcd;

/// A failed call to an etcd endpoint. The caller decides what it means for the cluster.
public final class EtcdException extends Exception {
    /// Part of the message of a timeout that may be this machine's fault.
    public static final String OVERLOADED = "this machine was overloaded";

    private final Kind kind;

    public EtcdException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public EtcdException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /// The kinds of failure that callers handle differently.
    public enum Kind {
        /// The connection was refused or broke.
        UNREACHABLE,
        /// No response arrived before the deadline.
        DEADLINE,
        /// TLS failed: the endpoint rejected the client certificate, or its own certificate is not
        /// trusted.
        UNTRUSTED,
        /// TLS failed, because the endpoint's certificate has expired or is not yet valid.
        SERVER_CERTIFICATE_EXPIRED,
        /// Quorate's own certificate, key or CA file cannot be used.
        TLS_FILES,
        /// Authentication is enabled and Quorate's user lacks the permission.
        DENIED,
        /// The revision is compacted or in the future.
        OUT_OF_RANGE,
        /// This etcd version does not support the call.
        UNSUPPORTED,
        /// The request or its response exceeds a limit. The request had no effect.
        TOO_LARGE,
        OTHER;

        public boolean handshakeFailed() {
            return this == UNTRUSTED || this == SERVER_CERTIFICATE_EXPIRED;
        }

        /// Returns whether the same call fails again until an operator changes something. etcd's
        /// "too many requests" and "leader changed" are [#OTHER].
        public boolean isPermanent() {
            return switch (this) {
                case UNTRUSTED,
                        SERVER_CERTIFICATE_EXPIRED,
                        TLS_FILES,
                        DENIED,
                        UNSUPPORTED,
                        TOO_LARGE ->
                        true;
                case UNREACHABLE, DEADLINE, OUT_OF_RANGE, OTHER -> false;
            };
        }

        public boolean concernsTls() {
            return handshakeFailed() || this == TLS_FILES;
        }
    }
}
