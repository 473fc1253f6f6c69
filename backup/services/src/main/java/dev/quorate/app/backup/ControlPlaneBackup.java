package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.Warning;
import dev.quorate.app.Errors;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListSet;

/// Saves the control plane files of a kubeadm, k3s or RKE2 cluster into its escrow, and exports
/// them.
public final class ControlPlaneBackup {
    private ControlPlaneBackup() {}

    /// The last comparison of the nodes with the configured store.
    public record LastCheck(Instant at, List<String> problems) {
        public static StateRecord<LastCheck> file(StoredClusterState state) {
            return state.record("control-plane.json", LastCheck.class);
        }
    }

    /// Returns whether this manager saves the cluster's files.
    public static boolean enabled(ClusterSpec spec) {
        return spec instanceof AdoptedSpec adopted
                && hasFiles(adopted)
                && unprotected(spec).isEmpty();
    }

    private static boolean hasFiles(AdoptedSpec spec) {
        AdoptedAccess access = spec.access();
        return access.installation() == InstallationKind.KUBEADM || access.rancher().isPresent();
    }

    /// Says what a total loss would cost, if the files of a control plane are not saved.
    public static Optional<Warning> unprotected(ClusterSpec spec) {
        var hosts = !spec.accessibleHosts().isEmpty();
        if (!(spec instanceof AdoptedSpec adopted)
                || !hasFiles(adopted)
                || (hosts && !spec.backup().escrow().isEmpty())) {
            return Optional.empty();
        }
        String cause = hosts ? "there is no escrow" : "the spec lists no hosts";
        String fix =
                "use %s --recovery-kit FILE"
                        .formatted(
                                hosts ? "`cluster apply` with" : "`cluster adopt` with --ssh and");
        Optional<RancherServer> server = adopted.access().rancher();
        if (server.isPresent()) {
            return Optional.of(
                    new Warning(
                            "the server token is not saved, because %s: without %s, no backup can be restored on a new machine; %s"
                                    .formatted(cause, server.get().tokenFile(), fix)));
        }
        return Optional.of(
                new Warning(
                        "control plane files are not saved, because %s: if all nodes are lost, so are the CAs, every kubeconfig and service account token, and the keys of encrypted Secrets; %s"
                                .formatted(cause, fix)));
    }

    /// Returns the commands that resolve [#unprotected].
    public static Remedy enable(ClusterSpec spec) {
        Remedy escrow = spec.backup().escrow().isEmpty() ? RecoveryKits.issue(spec) : Remedy.NONE;
        if (!spec.accessibleHosts().isEmpty()) {
            return escrow;
        }

        return Subcommand.CLUSTER_ADOPT
                .on(spec.name())
                .with("--ssh", "USER@HOST,...")
                .comment("on a machine with SSH access to the nodes")
                .then(escrow);
    }

    /// Stores the files of each node that has changed. A node that cannot be read, or whose files
    /// are incomplete, keeps its last version.
    ///
    /// @param configured whether this is the store in the spec
    /// @return the problems
    public static List<String> save(
            Cluster cluster,
            NodeFileSource nodes,
            BackupRepository repository,
            boolean configured,
            InstantSource clock)
            throws IOException, InterruptedException {
        if (!(cluster instanceof AdoptedCluster adopted)) {
            return List.of();
        }
        AdoptedSpec spec = adopted.spec();
        if (!enabled(spec)) {
            return List.of();
        }
        var state = cluster.state();

        var problems = new ConcurrentSkipListSet<String>();
        try (var _ = state.store().mutex(state.key("records/control-plane.lock"))) {
            var key = cluster.pki().signer();
            repository.requireOwner(cluster.record().uid(), key.verifyingKey());
            var saved = repository.controlPlaneFiles();
            var versions = saved.versions(key.verifyingKey());
            FanOut.onAll(
                    spec.accessibleHosts(),
                    host -> {
                        try {
                            NodeFiles files = nodes.collect(adopted, host);
                            var recipients = spec.backup().escrow();
                            saved.save(
                                    versions, host.name(), files, recipients, key, clock.instant());
                        } catch (OperatorException | IOException failed) {
                            problems.add(problem(" of node " + host.name(), failed));
                        }
                    });
        } catch (OperatorException | IOException failed) {
            problems.add(problem("", failed));
        }
        if (configured) {
            LastCheck.file(state).write(new LastCheck(clock.instant(), List.copyOf(problems)));
        }
        return List.copyOf(problems);
    }

    /// One version of a node's files, as a tar file.
    ///
    /// @param changed the paths that differ from the node's previous version; empty for its first
    public record ExportedFiles(String node, Instant savedAt, String file, List<String> changed) {}

    /// @param skipped why versions are missing
    public record FileExport(List<ExportedFiles> versions, List<String> skipped) {}

    /// Writes every version that the scope's identities decrypt to `NODE-TIME.tar` in a directory.
    public static FileExport export(BackupScope scope, Path directory) throws IOException {
        ControlPlaneFiles.Listing listing = readable(scope);
        Files.createDirectories(directory, DurableFiles.OWNER_DIRECTORY);
        var exported = new ArrayList<ExportedFiles>();
        var previous = new HashMap<String, NodeFiles>();
        for (ControlPlaneFiles.Version version : listing.versions()) {
            if (!version.opensWith(scope.identities())) {
                continue;
            }
            NodeFiles files = version.open(scope.identities());
            // tar and scp take a name with a colon for a remote file.
            Path file =
                    directory.resolve(
                            "%s-%s.tar"
                                    .formatted(
                                            DnsLabel.parse(version.node()).text(),
                                            version.savedAt().toString().replaceAll("[-:]", "")));
            DurableFiles.replace(file, files.pack());
            NodeFiles before = previous.getOrDefault(version.node(), files);
            List<String> changed =
                    files.files().stream()
                            .filter(path -> !before.text(path).equals(files.text(path)))
                            .toList();
            exported.add(
                    new ExportedFiles(version.node(), version.savedAt(), file.toString(), changed));
            previous.put(version.node(), files);
        }
        return new FileExport(exported, skipped(listing, scope.identities()));
    }

    /// Lists the saved versions.
    ///
    /// @throws OperatorException unless the scope's identities decrypt at least one
    public static ControlPlaneFiles.Listing readable(BackupScope scope) throws IOException {
        ControlPlaneFiles.Listing listing =
                scope.repository().controlPlaneFiles().list(scope.requireTrust());
        requireReadableVersion(scope, listing);
        return listing;
    }

    /// Says which versions were not read, or cannot be decrypted.
    public static List<String> skipped(
            ControlPlaneFiles.Listing listing, AgeIdentities identities) {
        var skipped = new ArrayList<String>();
        if (listing.unread().any()) {
            skipped.add(listing.unread().text());
        }
        for (ControlPlaneFiles.Version version : listing.versions()) {
            if (!version.opensWith(identities)) {
                skipped.add(
                        "the files of node %s from %s are encrypted for %s"
                                .formatted(
                                        version.node(),
                                        Text.time(version.savedAt()),
                                        String.join(" or ", version.recipients())));
            }
        }
        return skipped;
    }

    private static void requireReadableVersion(BackupScope scope, ControlPlaneFiles.Listing listing)
            throws IOException {
        if (listing.versions().stream()
                .anyMatch(version -> version.opensWith(scope.identities()))) {
            return;
        }
        if (listing.unread().any()) {
            throw listing.unread().error("cannot export the control plane files");
        }
        if (listing.versions().isEmpty()) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "the store has no control plane files of cluster \"%s\": they are saved only for kubeadm, k3s and RKE2, with hosts and an escrow"
                            .formatted(scope.name()),
                    Subcommand.CLUSTER_STATUS
                            .on(scope.name())
                            .comment("on the manager; shows what is missing"));
        }
        // The error names the recipients.
        var _ = listing.versions().getLast().open(scope.identities());
    }

    private static String problem(String node, Exception failed) {
        return "cannot save the control plane files%s: %s"
                .formatted(node, Text.printable(Errors.toOperatorException(failed).problem()));
    }
}
