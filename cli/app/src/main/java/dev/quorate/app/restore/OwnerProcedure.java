package dev.quorate.app.restore;

import dev.quorate.ShellText;
import dev.quorate.app.host.DataProcedure;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.Installation;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Provides the values for the steps that the owner of an external cluster takes to repair it or to
/// put a snapshot file in place. The steps depend on the software that installed etcd.
///
/// @param members the members as last observed
/// @param at part of the cluster token, which must be the same on all nodes
record OwnerProcedure(
        Installation installation, String unit, List<KnownMembers.Member> members, Instant at) {
    /// The location of the snapshot file on the manager and on each node.
    static final String SNAPSHOT = "/root/etcd-restore.db";

    static OwnerProcedure of(ExternalSpec spec, KnownMembers known, Instant at) {
        String usual;
        if (spec.installation() == Installation.RKE2) {
            usual = "rke2-server";
        } else if (spec.installation() == Installation.K3S) {
            usual = "k3s";
        } else {
            usual = "etcd";
        }
        var unit = spec.unit().map(name -> name.replaceFirst("\\.service$", "")).orElse(usual);
        return new OwnerProcedure(spec.installation(), unit, known.members(), at);
    }

    /// Returns the steps of a restore as a numbered list with indented commands.
    ///
    /// @param toFile the command that writes the snapshot file
    List<String> numbered(String cluster, String toFile) {
        var parameters = Map.<String, Object>of("owner", this, "name", cluster, "toFile", toFile);
        var lines = new ArrayList<String>();
        var code = false;
        var step = 0;
        for (var line : Templates.lines("manualRestore", parameters)) {
            if (line.startsWith("```")) {
                code = !code;
            } else if (!line.isEmpty()) {
                lines.add(code ? "     " + line : ++step + ". " + line);
            }
        }
        return lines;
    }

    /// Returns the files that a restore needs besides the snapshot.
    String alsoNeeded() {
        return switch (installation) {
            case KUBEADM ->
                    "`/etc/kubernetes/pki`, the kubeadm configuration, and the file named by the"
                            + " API server's `--encryption-provider-config`";
            case KUBESPRAY ->
                    "the Kubespray inventory with its credentials, `/etc/ssl/etcd` and"
                            + " `/etc/kubernetes/ssl`";
            case K3S, RKE2 -> "`/var/lib/rancher/%s/server/token`".formatted(installation.label());
            case STATEFULSET -> "the manifests or Helm values of the StatefulSet, and its Secrets";
            case DEBIAN, SYSTEMD, OTHER -> "etcd's configuration and certificates";
        };
    }

    /// Returns whether etcd is embedded in k3s or RKE2.
    boolean rancher() {
        return installation == Installation.K3S || installation == Installation.RKE2;
    }

    String dataDir() {
        return installation == Installation.DEBIAN ? "/var/lib/etcd/default" : "/var/lib/etcd";
    }

    List<KnownMembers.Member> started() {
        return members.stream().filter(member -> !member.name().isEmpty()).toList();
    }

    String initialCluster() {
        return started().stream()
                .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
                .collect(Collectors.joining(","));
    }

    String tool() {
        var old =
                members.stream()
                        .flatMap(member -> member.version().stream())
                        .anyMatch(version -> version.startsWith("3.4."));
        return old ? "etcdctl" : "etcdutl";
    }

    /// Returns where a kubeadm node keeps the tool that was copied from etcd's container.
    String copiedTool() {
        return "/root/" + tool() + "-copy";
    }

    /// Returns the commands that install the snapshot file for a member.
    String install(KnownMembers.Member member) {
        var copied = installation == Installation.KUBEADM;
        var tool = new DataProcedure.Tool(copied ? copiedTool() : tool(), copied);
        var flags =
                List.of(
                        "--name %s --initial-advertise-peer-urls %s"
                                .formatted(
                                        ShellText.quoted(member.name()),
                                        ShellText.quoted(String.join(",", member.peerUrls()))),
                        "--initial-cluster " + ShellText.quoted(initialCluster()),
                        "--initial-cluster-token restore-" + at.getEpochSecond());
        return DataProcedure.install(tool, SNAPSHOT, flags, Optional.empty());
    }

    /// Returns the commands that quarantine a member's data and start its unit.
    String startEmpty() {
        return DataProcedure.quarantine("systemctl enable --now " + unit);
    }
}
