package dev.quorate.app.takeover;

import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/// Compares a cluster that was recovered from an escrow with its status and with this machine.
record EscrowDifferences(Cluster cluster, ClusterStatus status) {
    /// Returns the spec with the size and the version of the running cluster. The size is never
    /// reduced, because a member may be missing only until it is replaced.
    ClusterSpec alignedSpec() {
        if (!(status.spec() instanceof ManagedSpec spec) || !status.confirmed()) {
            return status.spec();
        }
        var voters = Math.min(status.quorum().voters(), spec.hosts().size());
        return status.members().stream()
                .flatMap(member -> member.version().flatMap(EtcdVersion::reported).stream())
                .max(Comparator.naturalOrder())
                .map(spec::withVersion)
                .orElse(spec)
                .withMembers(Math.max(spec.members(), voters));
    }

    /// Reports the files that a spec names and this machine lacks, except the SSH keys.
    static List<String> missingFiles(ClusterSpec spec) {
        List<Path> keys = missingSshKeys(spec);
        return missing(spec).stream()
                .filter(file -> !keys.contains(file))
                .map(file ->
                        file
                                + " is missing on this machine; copy it here, or change the path"
                                + " with `cluster apply -f`")
                .toList();
    }

    static List<Path> missingSshKeys(ClusterSpec spec) {
        return spec.accessibleHosts().stream()
                .flatMap(host -> host.ssh().flatMap(SshTarget::identityFile).stream())
                .distinct()
                .filter(file -> !Files.exists(file))
                .toList();
    }

    static List<Path> missing(ClusterSpec spec) {
        var files = new TreeSet<>(missingSshKeys(spec));
        spec.backup().secondary().flatMap(StoreAddress::caFile).ifPresent(files::add);
        spec.endpointsHook().stream()
                .limit(1)
                .map(Path::of)
                .filter(Path::isAbsolute)
                .forEach(files::add);
        if (spec instanceof AdoptedSpec adopted) {
            AdoptedAccess external = adopted.access();
            external.caFile().ifPresent(files::add);
            external.client()
                    .ifPresent(pair -> files.addAll(List.of(pair.certFile(), pair.keyFile())));
            external.login().ifPresent(login -> files.add(login.passwordFile()));
        }
        return files.stream().filter(file -> !Files.exists(file)).toList();
    }

    /// Returns the differences that only the operator can resolve.
    List<String> warnings() {
        var warnings = new ArrayList<String>();
        if (!(status.spec() instanceof ManagedSpec spec)) {
            return warnings;
        }
        for (var member : status.members()) {
            if (member.host().isEmpty()) {
                warnings.add(
                        "member %s (%s) is on a host that the spec lacks; add the host to the output of `quorate cluster spec -c %s`, and run: quorate cluster apply -c %s -f FILE"
                                .formatted(
                                        member.label(),
                                        member.peerUrl().orElse("unknown address"),
                                        spec.name(),
                                        spec.name()));
            }
        }
        // An even number is the middle of an interrupted change, and `cluster scale` refuses it.
        int voters = status.quorum().voters();
        if (status.confirmed() && voters < spec.members() && voters % 2 == 1) {
            warnings.add(
                    "the cluster has fewer voters than the spec; if that is intended, run: quorate cluster scale %d -c %s"
                            .formatted(voters, spec.name()));
        }

        return warnings;
    }
}
