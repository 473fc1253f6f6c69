package dev.quorate.app.certs;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Renews the certificates of a cluster that are due.
@FunctionalInterface
public interface CertificateRenewer {
    /// @throws OperatorException if a member does not serve its new certificate, or another
    ///   operation holds the lock
    void renew(Cluster cluster) throws IOException, InterruptedException;
}
