package dev.quorate.manager.etcd;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.SshTarget;

import java.nio.file.Path;
import java.util.Optional;

/// Advises on the client certificate that an adoption has copied from a node.
public final class CopiedCertificate {

    private CopiedCertificate() {}

    /// Returns the command that copies a renewed client certificate, or empty if the owner's file
    /// is used directly or is not on a node.
    public static Optional<Remedy> refreshCommand(String cluster, AdoptedAccess access) {
        var targets = access.hosts().stream().flatMap(host -> host.ssh().stream()).toList();
        if (access.client()
                        .filter(files ->
                                files.certFile()
                                        .endsWith(
                                                Path.of(cluster, AdoptedAccess.COPIED_CLIENT_FILE)))
                        .isEmpty()
                || access.statefulSet().isPresent()) {
            return Optional.empty();
        }
        Remedy adopt =
                targets.isEmpty()
                        ? Subcommand.CLUSTER_ADOPT.on(cluster).with("--discover")
                        : Subcommand.CLUSTER_ADOPT
                                .on(cluster)
                                .with("--ssh", SshTarget.list(targets));
        return Optional.of(
                adopt.comment("copies the certificate again, after it was renewed on the nodes"));
    }
}
