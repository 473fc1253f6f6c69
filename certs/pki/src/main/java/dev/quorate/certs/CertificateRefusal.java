package dev.quorate.certs;

import java.security.cert.CertificateException;

/// Says why the certificates of an etcd server are refused.
public final class CertificateRefusal extends CertificateException {
    private static final long serialVersionUID = 1L;

    /// The kinds of refusal that have different remedies.
    public enum Kind {
        /// No trusted CA has signed the chain.
        UNKNOWN_CA,
        /// The server certificate does not list the host.
        WRONG_NAME,
        /// A CA certificate has expired or is not yet valid.
        CA_EXPIRED,
        /// The message names a certificate and the property that makes it unusable.
        PROPERTY,
        /// Only the message is known.
        OTHER
    }

    private final Kind kind;

    CertificateRefusal(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    static Kind kindOf(Exception failure) {
        return failure instanceof CertificateRefusal refusal ? refusal.kind : Kind.OTHER;
    }
}
