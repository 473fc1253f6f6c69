package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ExternalSpec.Installation;

import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The answer to `restore run --in-place` for an external cluster that Quorate cannot restore in
/// place.
///
/// @param procedure the lines of the distribution's own procedure; empty if the refusal has a
///   simpler remedy
public record ManualRestore(List<String> procedure, OperatorException refusal) {
    /// Returns empty if Quorate can restore the cluster in place.
    ///
    /// @param restoreCommand selects the restore target, and lacks only a destination
    public static Optional<ManualRestore> of(Cluster cluster, String restoreCommand, Instant now)
            throws IOException {
        var external = cluster.spec().external().orElse(null);
        if (external == null
                || external.statefulSet().isPresent()
                || (external.installation() == Installation.KUBEADM
                        && !external.hosts().isEmpty())) {
            return Optional.empty();
        }
        var name = cluster.name();
        var members = cluster.knownMembers().members();
        if (external.installation() == Installation.KUBEADM) {
            var nodes =
                    members.stream()
                            .flatMap(member -> member.peerUrls().stream().limit(1))
                            .map(url -> URI.create(url).getHost())
                            .collect(Collectors.joining(","));
            return Optional.of(
                    new ManualRestore(
                            List.of(),
                            refusal(
                                    "cannot restore cluster \"%s\" in place: it is external, and its spec lists no hosts"
                                            .formatted(name),
                                    """
                                    quorate cluster adopt %1$s --ssh %2$s  # adds the hosts while etcd responds; USER@HOST selects another login
                                    quorate cluster apply -c %1$s -f FILE  # if etcd is down: FILE is a copy of %3$s with spec.hosts
                                    quorate dr runbook -c %1$s  # how to restore it by hand\
                                    """
                                            .formatted(
                                                    name,
                                                    nodes.isEmpty()
                                                            ? external.endpoints()
                                                                    .getFirst()
                                                                    .getHost()
                                                            : nodes,
                                                    cluster.state().specFile()))));
        }
        var file = name + "-restored.db";
        var toFile = "%s --to-file %s".formatted(restoreCommand, file);
        var lines =
                new OwnerProcedure(external.installation(), members, now).numbered(name, toFile);
        return Optional.of(
                new ManualRestore(
                        lines,
                        refusal(
                                        "cannot restore cluster \"%s\" in place: it is external (%s), and Quorate automates this only for kubeadm and StatefulSets"
                                                .formatted(name, external.installation().label()),
                                        toFile
                                                + "  # step 1 of the procedure; run the other steps"
                                                + " as root")
                                .with("procedure", lines)));
    }

    private static OperatorException refusal(String problem, String remedy) {
        return ErrorCode.NOT_APPLICABLE.error(problem, remedy);
    }
}
