package dev.quorate.app.backup;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.external.ExternalSteps;
import dev.quorate.restore.kubeadm.NodeFileAccess;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListSet;

/// Saves the control plane files of a kubeadm cluster into its escrow.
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
        return kubeadm(spec) && unprotected(spec).isEmpty();
    }

    private static boolean kubeadm(ClusterSpec spec) {
        return spec.external().filter(at -> at.installation() == Installation.KUBEADM).isPresent();
    }

    /// Says what a total loss would cost, if the files of a kubeadm cluster are not saved.
    public static Optional<String> unprotected(ClusterSpec spec) {
        var hosts = !spec.accessibleHosts().isEmpty();
        if (!kubeadm(spec) || (hosts && !spec.backup().escrow().isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(
                "control plane files are not saved, because %s: if all nodes are lost, so are the CAs, every kubeconfig and token, and the keys of encrypted Secrets; use %s --escrow-recipient KEY (from age-keygen)"
                        .formatted(
                                hosts ? "there is no escrow" : "the spec lists no hosts",
                                hosts ? "`cluster apply` with" : "`cluster adopt` with --ssh and"));
    }

    /// Returns the commands that resolve [#unprotected].
    public static Remedy enable(ClusterSpec spec) {
        return spec.accessibleHosts().isEmpty()
                ? Subcommand.CLUSTER_ADOPT
                        .on(spec.name())
                        .with("--ssh", "USER@HOST,...", "--escrow-recipient", "AGE_KEY")
                        .comment(
                                "on a machine with SSH access to the nodes; AGE_KEY is from"
                                        + " age-keygen")
                : EscrowService.enable(spec.name());
    }

    /// Stores the files of each node that has changed. A node that cannot be read, or whose files
    /// are incomplete, keeps its last version.
    ///
    /// @param configured whether this is the store in the spec
    /// @return the problems
    public static List<String> save(
            Cluster cluster, BackupRepository repository, boolean configured, InstantSource clock)
            throws IOException, InterruptedException {
        var spec = cluster.spec();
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
            ExternalSteps.onAll(
                    spec.accessibleHosts(),
                    host -> {
                        try {
                            var shell = cluster.node(host);
                            var files = new NodeFileAccess(shell).collect(cluster);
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

    private static String problem(String node, Exception failed) {
        return "cannot save the control plane files%s: %s"
                .formatted(node, Text.printable(Errors.toOperatorException(failed).problem()));
    }
}
