package dev.quorate.nodes.kubeadm;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.ControlPlaneFiles.Listing;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.host.ssh.AdoptedNode;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The saved files that belong to a kubeadm cluster rather than to a node: the CAs, the service
/// account keys and the encryption configuration. `kubeadm init` uses those that it finds, and
/// issues the certificates of a new node with them.
///
/// They come from one version of one old node. The encryption configuration also gets the keys of
/// all other versions, because the point to restore is not known yet.
public final class ClusterFiles {
    static final String PKI = "/etc/kubernetes/pki";

    /// The API server's flags that name files of the cluster.
    static final String FLAGS = "(encryption-provider-config|service-account-(signing-)?key-file)";

    private static final List<String> KEYS =
            Stream.of(
                            "ca.crt",
                            "ca.key",
                            "etcd/ca.crt",
                            "etcd/ca.key",
                            "front-proxy-ca.crt",
                            "front-proxy-ca.key",
                            "sa.key",
                            "sa.pub")
                    .map(name -> PKI + "/" + name)
                    .toList();

    /// The files that show that a node belongs to a cluster.
    private static final List<String> SIGNS_OF_USE =
            Stream.concat(
                            KubeadmNode.COMPONENTS.stream()
                                    .map(KubeadmNode::manifestPath)
                                    .flatMap(
                                            path -> Stream.of(path, KubeadmNode.whenStopped(path))),
                            Stream.of(KubeadmNode.KUBELET_CONFIG))
                    .toList();

    private final List<Version> versionsOfNode;
    private final FileReview review;
    private final Instant point;
    private final NodeFiles saved;

    /// The files of every version that can be decrypted, newest first.
    private final List<NodeFiles> history;

    private ClusterFiles(
            List<Version> versionsOfNode,
            FileReview review,
            Instant point,
            NodeFiles saved,
            List<NodeFiles> history) {
        this.versionsOfNode = versionsOfNode;
        this.review = review;
        this.point = point;
        this.saved = saved;
        this.history = history;
    }

    /// Selects the version from which the files come.
    ///
    /// @param listing has at least one version
    /// @param point the latest restorable point in time; the epoch if it is unknown
    /// @throws OperatorException if that version is unreadable, or lacks a file
    public static ClusterFiles select(
            Listing listing, AgeIdentities identities, FileRebuild.Choice choice, Instant point)
            throws IOException {
        String node =
                sourceNode(listing.versions(), choice.at().filter(point::isAfter).orElse(point));
        if (choice.at().isPresent()) {
            listing.requireRead(node, choice.at().get());
        } else {
            listing.requireRead(node);
        }
        if (choice.at().orElse(Instant.MAX).isAfter(point)) {
            // The review compares the files with this version.
            listing.requireRead(node, point);
        }
        List<Version> versions =
                listing.versions().stream().filter(version -> version.node().equals(node)).toList();
        var review = new FileReview(choice, identities);
        NodeFiles saved = review.select(versions).open(identities);
        var history = new ArrayList<NodeFiles>();
        for (Version version : listing.versions().reversed()) {
            // With --files-at, the operator distrusts the later versions, and so their keys.
            boolean excluded = choice.at().filter(version.savedAt()::isAfter).isPresent();
            if (!excluded && version.opensWith(identities)) {
                history.add(version.open(identities));
            }
        }
        var files = new ClusterFiles(versions, review, point, saved, history);
        files.requireComplete();
        return files;
    }

    /// Returns the node whose files changed last until a time. A node that was first saved later
    /// may belong to a new installation under the old name, with other CAs.
    private static String sourceNode(List<Version> versions, Instant time) {
        return FileReview.lastUntil(versions, time).orElse(versions.getFirst()).node();
    }

    /// Returns the version from which the files come.
    public Version version() {
        return review.select(versionsOfNode);
    }

    private void requireComplete() {
        for (String component : KubeadmNode.COMPONENTS) {
            if (KubeadmNode.pod(saved, component).isEmpty()) {
                throw lacks(KubeadmNode.manifestPath(component));
            }
        }
        for (String path : paths()) {
            if (saved.text(path).isEmpty()) {
                throw lacks(path);
            }
        }
    }

    private OperatorException lacks(String path) {
        return ErrorCode.NOT_APPLICABLE.error(
                "cannot prepare a new kubeadm node: the saved files of node %s lack %s"
                        .formatted(version().node(), Text.printable(path)),
                Remedy.check(
                        "for k3s, RKE2, or kubeadm with a separate etcd or CA, use --to-dir instead"
                                + " of --to-node"));
    }

    private StaticPod apiServer() {
        return KubeadmNode.pod(saved, "kube-apiserver").orElseThrow();
    }

    /// Returns the paths of the files, without their directories.
    public List<String> paths() {
        return Stream.concat(KEYS.stream(), apiServer().flagPaths(FLAGS).stream())
                .distinct()
                .sorted()
                .toList();
    }

    /// Returns the files and the directories above them.
    private NodeFiles files() {
        List<String> paths = paths();
        var entries = new TreeMap<>(saved.entries());
        entries.keySet()
                .removeIf(entry ->
                        entry.endsWith("/")
                                ? paths.stream().noneMatch(path -> path.startsWith(entry))
                                : !paths.contains(entry));
        List<String> configs =
                history.stream().flatMap(files -> files.encryptionConfigs().stream()).toList();
        for (String path : apiServer().flagPaths("encryption-provider-config")) {
            entries.computeIfPresent(
                    path,
                    (_, own) ->
                            EncryptionKeys.merge(own.text(), configs)
                                    .map(own::withText)
                                    .orElse(own));
        }
        return new NodeFiles(entries);
    }

    /// Returns the settings with which `kubeadm init` continues this cluster on a new node.
    ///
    /// @param address the IP address that the new node advertises
    public KubeadmConfig config(String address) {
        return new KubeadmConfig(saved, history, address);
    }

    /// The files that a node lacks.
    ///
    /// @param notes for the operator; they have no key material
    public record Plan(NodeFiles files, String quarantine, List<String> notes) {}

    /// Compares a node with the files. Changes nothing.
    ///
    /// @throws OperatorException if the node belongs to a cluster, or has other keys
    public Plan plan(AdoptedNode node, Instant now) throws IOException, InterruptedException {
        List<String> paths =
                Stream.concat(files().entries().keySet().stream(), SIGNS_OF_USE.stream()).toList();
        return plan(node.host().name(), new NodeFileAccess(node).read(paths), now);
    }

    /// @param found what the node has at the paths of the files and of [#SIGNS_OF_USE]
    Plan plan(String node, NodeFiles found, Instant now) throws IOException {
        var wanted = new TreeMap<>(files().entries());
        wanted.entrySet().removeIf(entry -> found.has(entry.getKey(), entry.getValue()));
        var missing = new NodeFiles(wanted);
        List<String> replaced = missing.files().stream().filter(found.files()::contains).toList();
        requireUnused(node, found, replaced);

        var notes = new ArrayList<String>();
        notes.add(
                "Node %s gets the cluster's files from those that were saved for node %s at %s."
                        .formatted(node, version().node(), Text.time(version().savedAt())));
        for (String path : missing.files()) {
            if (!saved.text(path).equals(missing.text(path))) {
                notes.add(
                        "Retired keys and providers are added to %s, for reading only. Rewrite all Secrets before you remove them again."
                                .formatted(Text.printable(path)));
            }
        }
        // An intruder's flags would reach the new node through kubeadm's configuration.
        Set<String> used = KubeadmConfig.SOURCES;
        notes.addAll(
                review.review(
                        node,
                        versionsOfNode,
                        point,
                        path -> wanted.containsKey(path) || used.contains(path)));
        String quarantine = "/etc/kubernetes/quarantine-" + BackupId.stamp(now);
        if (!replaced.isEmpty()) {
            notes.add(ControlPlaneRebuild.quarantineNote(node, quarantine, replaced));
        }
        return new Plan(missing, quarantine, notes);
    }

    private static void requireUnused(String node, NodeFiles found, List<String> replaced) {
        Remedy reset =
                Remedy.check(
                                "choose an empty node; one that has this cluster's control plane"
                                        + " needs only a restore in place")
                        .or(
                                Remedy.shell("sudo kubeadm reset")
                                        .comment(
                                                "on node %s; deletes its keys and its etcd data"
                                                        .formatted(node)));
        Optional<String> sign = SIGNS_OF_USE.stream().filter(found.files()::contains).findFirst();
        if (sign.isPresent()) {
            throw ErrorCode.HOST_OCCUPIED.error(
                    "node %s already belongs to a cluster: it has %s".formatted(node, sign.get()),
                    reset);
        }
        Optional<String> otherKey = replaced.stream().filter(KEYS::contains).findFirst();
        if (otherKey.isPresent()) {
            throw ErrorCode.HOST_OCCUPIED.error(
                    "node %s has the keys of another cluster: %s differs from the saved file"
                            .formatted(node, otherKey.get()),
                    reset);
        }
    }

    /// Checks that the operator has accepted the planned files that need consent.
    ///
    /// @throws OperatorException with `UNCONFIRMED` otherwise
    public void requireConsent() {
        review.requireConsent();
    }

    /// Writes the planned files. After an interruption, a new plan has the remaining ones.
    public void write(AdoptedNode node, Plan plan, NoticeListener progress)
            throws IOException, InterruptedException {
        requireConsent();
        new NodeFileAccess(node).write(plan.files(), plan.quarantine());
        progress.note(
                "Wrote %s on node %s"
                        .formatted(
                                Text.count(plan.files().files().size(), "file"),
                                node.host().name()));
    }
}
