package dev.quorate.certs;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/// Decides when to renew a leaf certificate: when less than a third of its lifetime remains, or
/// when it is not valid yet because the issuing clock was ahead.
public final class RenewalPolicy {
    private static final int LIFE_PARTS = 3;

    private RenewalPolicy() {}

    /// The renewal status of a leaf certificate.
    public enum Verdict {
        /// At least a third of the lifetime remains.
        FRESH,
        /// The certificate should be renewed now.
        DUE,
        /// Renewal is due but would not help, because the CA expires with the leaf. The CA must be
        /// replaced.
        LIMITED_BY_CA
    }

    /// Evaluates a leaf by its dates.
    ///
    /// The lifetime is counted from the time of issue, one hour after NotBefore. Otherwise a leaf
    /// that is valid for minutes would be due immediately.
    public static Verdict evaluate(
            Instant notBefore, Instant notAfter, Instant caEnd, Instant now) {
        if (now.isBefore(notBefore)) {
            return Verdict.DUE;
        }
        var total = Duration.between(notBefore, notAfter);
        var sinceIssue = total.minus(CertificateAuthority.BACKDATED);
        var life = sinceIssue.isPositive() ? sinceIssue : total;
        var left = Duration.between(now, notAfter);
        if (left.compareTo(life.dividedBy(LIFE_PARTS)) >= 0) {
            return Verdict.FRESH;
        }
        return notAfter.isBefore(caEnd) ? Verdict.DUE : Verdict.LIMITED_BY_CA;
    }

    public static Verdict evaluate(X509Certificate leaf, X509Certificate authority, Instant now) {
        return evaluate(
                leaf.getNotBefore().toInstant(),
                leaf.getNotAfter().toInstant(),
                authority.getNotAfter().toInstant(),
                now);
    }
}
