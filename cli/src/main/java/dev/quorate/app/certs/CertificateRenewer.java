package dev.quorate.app.certs;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Replaces the certificates of a cluster that are due.
@FunctionalInterface
public interface CertificateRenewer {
    /// @throws OperatorException when a member does not serve its new certificate, or somebody else
    ///   holds the cluster
    void renew(Cluster cluster) throws IOException, InterruptedException;
}
