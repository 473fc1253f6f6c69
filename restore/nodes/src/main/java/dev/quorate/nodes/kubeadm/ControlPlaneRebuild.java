package dev.quorate.nodes.kubeadm;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.app.recovery.FileRebuild.DataTime;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.ControlPlaneFiles.Listing;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.EtcdNode;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Plans and writes the files that an in-place restore needs on kubeadm nodes: all saved files of
/// an empty node, and on any node the encryption keys that were retired after the restored point.
///
/// By default, an empty node gets its newest files, because the other nodes and the clients expect
/// those; see [FileReview]. Its manifests are written as stopped, so the ordinary sequence of a
/// restore continues from there.
public final class ControlPlaneRebuild {
    private final AdoptedCluster cluster;
    private final Catalog catalog;
    private final boolean fromOtherCluster;
    private final AgeIdentities identities;
    private final FileReview review;
    private final Instant now;
    private final NoticeListener progress;
    private final String quarantine;
    private final Map<KubeadmNode, Change> changes = new LinkedHashMap<>();
    private final List<Remedy> renewals = new ArrayList<>();
    private final List<String> written = new ArrayList<>();
    private final Optional<Instant> filesAt;
    private @Nullable Listing listing;
    private boolean allListed;
    private Optional<String> missingKeys = Optional.empty();

    /// Lists the saved versions, oldest first.
    public interface Catalog {
        Listing list() throws IOException;
    }

    /// @param found what the plan has seen at the paths of `files`
    private record Change(NodeFiles files, NodeFiles found) {}

    /// @param fromOtherCluster whether the catalog is another cluster's, whose nodes are not this
    ///   cluster's even if they have the same names
    public ControlPlaneRebuild(
            AdoptedCluster cluster,
            Catalog catalog,
            boolean fromOtherCluster,
            AgeIdentities identities,
            FileRebuild.Choice choice,
            Instant now,
            NoticeListener progress) {
        this.progress = progress;
        this.cluster = cluster;
        this.catalog = catalog;
        this.fromOtherCluster = fromOtherCluster;
        this.identities = identities;
        this.review = new FileReview(choice, identities);
        this.now = now;
        this.filesAt = choice.at();
        this.quarantine = "/etc/kubernetes/quarantine-" + BackupId.stamp(now);
    }

    /// Lists the saved control plane files once, and only warns of a failure. An unreachable store
    /// must not prevent a restore from the nodes' own data.
    private synchronized Listing listing() {
        if (listing == null) {
            try {
                listing = catalog.list();
                allListed = !listing.unread().any();
                if (listing.unread().any()) {
                    progress.warning(
                            "some saved control plane files, and any retired encryption keys in"
                                    + " them, are left out: "
                                    + listing.unread().text());
                }
            } catch (OperatorException | IOException failed) {
                progress.warning(
                        "cannot list the saved control plane files: " + failed.getMessage());
                listing =
                        new Listing(
                                new RepositoryLayout(cluster.name()),
                                List.of(),
                                UnreadObjects.NONE);
            }
        }
        return listing;
    }

    private List<Version> versionsOf(String node) {
        return listing().versions().stream()
                .filter(version -> version.node().equals(node))
                .toList();
    }

    /// Returns the selected files of a node, with the control plane's manifests as stopped.
    public Optional<NodeFiles> saved(HostSpec host) throws IOException {
        if (fromOtherCluster) {
            throw ErrorCode.NODE_EMPTY.error(
                    "node %s has no control plane, and --from-cluster does not rebuild nodes"
                            .formatted(host.name()),
                    Remedy.check("run kubeadm init or kubeadm join on node " + host.name())
                            .then(Remedy.RETRY));
        }
        if (filesAt.isPresent()) {
            listing().requireRead(host.name(), filesAt.get());
        } else {
            listing().requireRead(host.name());
        }
        var saved = versionsOf(host.name());
        if (saved.isEmpty()) {
            return Optional.empty();
        }
        var entries = new TreeMap<String, NodeFiles.Entry>();
        review.select(saved)
                .open(identities)
                .entries()
                .forEach((path, entry) -> entries.put(KubeadmNode.whenStopped(path), entry));
        entries.put(KubeadmNode.STOPPED + "/", new NodeFiles.Entry(0700, 0, 0, "", ""));
        return Optional.of(new NodeFiles(entries));
    }

    /// Compares the nodes with the files that they need. Changes nothing.
    ///
    /// @return the notes for the plan
    public List<String> plan(List<EtcdNode> nodes, DataTime point)
            throws IOException, InterruptedException {
        changes.clear();
        renewals.clear();
        missingKeys = Optional.empty();
        var notes = new ArrayList<String>();
        for (var each : nodes) {
            if (each instanceof KubeadmNode node
                    && (node.empty()
                            || fromOtherCluster
                            || !cluster.spec().backup().escrow().isEmpty())) {
                plan(node, point, notes);
            }
        }
        return notes.stream().distinct().toList();
    }

    private void plan(KubeadmNode node, DataTime point, List<String> notes)
            throws IOException, InterruptedException {
        var access = new NodeFileAccess(node.shell());
        var files = node.empty() ? saved(node.shell().host()).orElseThrow() : access.read();
        var wanted = new TreeMap<>(node.empty() ? files.entries() : Map.of());
        if (node.empty()) {
            requireHostname(node, files);
            if (!point.resumed() && filesAt.orElse(Instant.MAX).isAfter(point.time())) {
                // The review compares the files with this version.
                listing().requireRead(node.name(), point.time());
            }
            var version = review.select(versionsOf(node.name()));
            notes.add(
                    "Node %s has no control plane. It gets the %s that were saved at %s."
                            .formatted(
                                    node.name(),
                                    Text.count(files.files().size(), "file"),
                                    Text.time(version.savedAt())));
        }
        var configs =
                NodeFileAccess.pods(files)
                        .flatMap(pod -> pod.flagPaths("encryption-provider-config").stream())
                        .toList();
        if (node.runsApi() && (!point.resumed() || node.empty())) {
            otherCa(node, files, point.time()).ifPresent(notes::add);
            List<Version> needed = needed(point.time());
            var retired = new RetiredKeys(needed, allListed, identities);
            var keys = retired.configs();
            if (configs.isEmpty() && !keys.isEmpty()) {
                notes.add(
                        "Encryption at rest may have been on at this point, but the API server on node %s has no --encryption-provider-config."
                                .formatted(node.name()));
            }
            for (var path : configs) {
                var own = files.entries().get(path);
                if (own != null
                        && retired.mayBeMissing(point.time(), () -> lastChange(node, path))) {
                    missingKeys =
                            Optional.of(
                                    "the restored Secrets may be unreadable: a key may have been removed from %s on node %s since this point, and the saved control plane files cannot be read"
                                            .formatted(path, node.name()));
                }
                var merged =
                        own == null ? null : EncryptionKeys.merge(own.text(), keys).orElse(null);
                if (own != null && merged != null) {
                    wanted.put(path, own.withText(merged));
                    notes.add(
                            "Retired keys and providers that this point may need are added to %s, for reading only. Rewrite all Secrets before you remove them again."
                                    .formatted(path));
                }
            }
        }
        var found = access.read(wanted.keySet());
        var joined =
                found.text(KubeadmNode.KUBELET_CONFIG)
                        .flatMap(text -> KubeadmNode.embedded(text, "certificate-authority"));
        if (joined.isPresent()
                && !joined.equals(
                        files.text(KubeadmNode.KUBELET_CONFIG)
                                .flatMap(text ->
                                        KubeadmNode.embedded(text, "certificate-authority")))) {
            throw AdoptedSteps.wrongHosts(
                    cluster,
                    "the kubelet on node %s has joined another cluster".formatted(node.name()));
        }
        wanted.entrySet().removeIf(at -> found.has(at.getKey(), at.getValue()));
        if (node.empty()) {
            notes.addAll(
                    review.review(
                            node.name(),
                            versionsOf(node.name()),
                            point.time(),
                            path -> wanted.containsKey(KubeadmNode.whenStopped(path))));
        }
        var change = new NodeFiles(wanted);
        var replaced = change.files().stream().filter(found.files()::contains).toList();
        if (!replaced.isEmpty()) {
            notes.add(quarantineNote(node.name(), quarantine, replaced));
        }
        if (!wanted.isEmpty()) {
            changes.put(node, new Change(change, found));
        }
        var expired = ExpiredCertificates.of(node, files, now);
        if (!expired.names().isEmpty()) {
            renewals.addAll(expired.blocking() ? expired.commands() : List.of());
            notes.add(
                    "These certificates of node %s have expired: %s. %s"
                            .formatted(
                                    node.name(),
                                    String.join(", ", expired.names()),
                                    expired.blocking()
                                            ? "The restore ends after it has written the files."
                                                    + " Then renew them, and run it again:"
                                            : "Renew them after the restore:"));
            notes.addAll(expired.commands().stream().map(Remedy::text).toList());
        }
    }

    static String quarantineNote(String node, String quarantine, List<String> replaced) {
        return "These files on node %s differ, and are copied to %s before they are replaced: %s"
                .formatted(node, quarantine, Text.printable(String.join(", ", replaced)));
    }

    /// Fails if the node's hostname differs from the name in its certificates. The kubelet's
    /// certificate is valid only for the node's name, which kubeadm also gives etcd.
    private void requireHostname(KubeadmNode node, NodeFiles files)
            throws IOException, InterruptedException {
        var hostname = node.shell().call("read the hostname", "uname", "-n");
        var name = node.member().name();
        if (!hostname.equalsIgnoreCase(name)
                && files.entries().values().stream()
                        .noneMatch(file -> file.text().contains("--hostname-override"))) {
            throw ErrorCode.CONTROL_PLANE_INVALID.error(
                    "cannot rebuild node %s: its hostname is %s, but its certificates are for %s"
                            .formatted(node.name(), Text.printable(hostname), name),
                    AdoptedNode.on(node.shell().host(), "hostnamectl set-hostname " + name)
                            .or(
                                    Subcommand.BACKUP_EXPORT_FILES
                                            .on(cluster.name())
                                            .with("--to-node", toNode(node.shell().host()))
                                            .comment(
                                                    "if all control plane nodes are lost, keep the"
                                                            + " new hostname")));
        }
    }

    private static String toNode(HostSpec host) {
        return host.ssh().map(ssh -> SshTarget.list(List.of(ssh))).orElse("local");
    }

    /// Returns when a node's file last changed, as far as the restored data is concerned.
    private Instant lastChange(KubeadmNode node, String path)
            throws IOException, InterruptedException {
        if (fromOtherCluster) {
            return Instant.MAX;
        }
        if (node.empty()) {
            return review.select(versionsOf(node.name())).savedAt();
        }
        // Unlike the modification time, the change time cannot be copied from an older file.
        String seconds =
                node.shell().call("read the time of " + path, "stat", "-L", "-c", "%Z", path);
        return Instant.ofEpochSecond(Long.parseLong(seconds.strip()) + 1);
    }

    /// Returns why the planned files may lack a key that the restored Secrets need.
    public Optional<String> missingKeys() {
        return missingKeys;
    }

    private List<Version> needed(Instant point) throws IOException {
        List<String> hosts =
                fromOtherCluster
                        ? List.of()
                        : cluster.spec().accessibleHosts().stream().map(HostSpec::name).toList();
        return ControlPlaneFiles.neededAt(listing().versions(), hosts, point);
    }

    /// Returns a note if a node has another CA than the nodes had at the restored point, as after a
    /// `kubeadm init` without the cluster's files.
    private Optional<String> otherCa(KubeadmNode node, NodeFiles files, Instant point)
            throws IOException {
        Optional<Version> then = FileReview.lastUntil(listing().versions(), point);
        String ca = ClusterFiles.PKI + "/ca.crt";
        if (then.isEmpty()
                || !then.get().opensWith(identities)
                || then.get().open(identities).text(ca).equals(files.text(ca))) {
            return Optional.empty();
        }
        return Optional.of(
                "Node %s has another %s than the cluster had at this point, so the workers and kubeconfigs of that time may be rejected. To keep them, prepare an empty node with the --to-node option of `backup export-files` instead."
                        .formatted(node.name(), ca));
    }

    /// Checks that the operator has accepted the planned files that need consent.
    ///
    /// @throws OperatorException with `UNCONFIRMED` otherwise
    public void requireConsent() {
        review.requireConsent();
    }

    /// Writes the planned files.
    public void apply() throws IOException, InterruptedException {
        requireConsent();
        for (var each : changes.entrySet()) {
            var access = new NodeFileAccess(each.getKey().shell());
            var files = each.getValue().files();
            var found = access.read(files.files());
            for (var path : files.files()) {
                var entry = found.entries().get(path);
                if (entry != null && !each.getValue().found().has(path, entry)) {
                    throw DataReplacement.changed(cluster.name());
                }
            }
            written.add(each.getKey().name());
            access.write(files, quarantine);
            progress.note(
                    "Wrote %s on node %s"
                            .formatted(
                                    Text.count(files.files().size(), "file"),
                                    each.getKey().name()));
        }

        changes.clear();
        if (!renewals.isEmpty()) {
            throw ErrorCode.CONTROL_PLANE_INVALID.error(
                    "the control plane cannot start with expired certificates",
                    renewals.stream().collect(Remedy.inOrder()).then(Remedy.RETRY));
        }
    }

    /// Returns the nodes on which this command has begun to write files.
    public List<String> written() {
        return List.copyOf(written);
    }

    /// Copies etcd's client certificate again if Quorate's copy has expired. Adoption cannot do so
    /// while etcd is down.
    ///
    /// @return whether no etcd runs, and renewing the nodes' certificates also renews Quorate's
    public boolean refreshClient(List<EtcdNode> nodes) throws IOException, InterruptedException {
        var file = cluster.spec().access().client().map(at -> at.certFile());
        if (file.isEmpty()
                || !(nodes.getFirst() instanceof KubeadmNode node)
                || ExpiredCertificates.end(Files.readString(file.get()))
                        .filter(now::isAfter)
                        .isEmpty()) {
            return false;
        }
        for (var each : nodes) {
            if (each.shell().facts(each.etcd()).running()) {
                return false;
            }
        }
        var copied = file.get().endsWith(AdoptedAccess.COPIED_CLIENT_FILE);
        if (copied && !node.empty()) {
            var source = node.manifest().caFile().replaceFirst("[^/]*$", "healthcheck-client");
            var pem =
                    node.shell().read(source + ".crt") + "\n" + node.shell().read(source + ".key");
            var state = cluster.state();
            state.store()
                    .changeFiles(
                            state.key(AdoptedAccess.COPIED_CLIENT_FILE),
                            () -> DurableFiles.replace(file.get(), (pem + "\n").getBytes(UTF_8)));
        }
        return copied || file.get().startsWith("/etc/kubernetes");
    }
}
