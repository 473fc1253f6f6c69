package dev.quorate.nodes.kubeadm;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.app.restore.Templates;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.net.Urls;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Prepares an empty node for the `kubeadm init` that continues a cluster on other addresses. It
/// writes the [ClusterFiles], and generates the runbook for the remaining steps.
///
/// @param scope the old cluster's repository, with the escrow's identity
/// @param sshRoot the directory with the trusted host keys
public record NodePreparation(BackupScope scope, Path sshRoot, InstantSource clock) {

    /// The node to prepare, and the operator's decisions.
    ///
    /// @param options the options of the running command, which the runbook repeats
    public record Request(
            HostSpec host, FileRebuild.Choice choice, boolean dryRun, Options options) {}

    /// Command-line arguments, unquoted.
    ///
    /// @param node selects the new node in `cluster adopt`
    /// @param repository the given `--store` with its options, and `--trust`
    /// @param kit the given `--recovery-kit`, or none
    /// @param identities the given `--identity` options
    public record Options(
            List<String> node,
            List<String> repository,
            List<String> kit,
            List<String> identities) {}

    /// @param savedNode the old node from whose files the cluster's were taken
    /// @param files the paths on the new node
    /// @param skipped why retired keys may be missing
    /// @param runbook lines of Markdown
    public record Result(
            String savedNode,
            Instant savedAt,
            List<String> files,
            List<String> skipped,
            List<String> runbook) {}

    /// Writes the files that the node lacks, unless this is a dry run.
    ///
    /// @throws OperatorException if the node belongs to a cluster, or a file lacks consent
    public Result run(Request request, NoticeListener progress)
            throws IOException, InterruptedException {
        ControlPlaneFiles.Listing listing = ControlPlaneBackup.readable(scope);
        ClusterFiles files =
                ClusterFiles.select(listing, scope.identities(), request.choice(), latestPoint());
        AdoptedNode node = AdoptedNode.unadopted(request.host(), sshRoot, scope.name(), clock);
        try {
            ClusterFiles.Plan plan = files.plan(node, clock.instant());
            List<String> runbook = runbook(request, files, node);
            plan.notes().forEach(note -> progress.note("Note       " + note));
            files.requireConsent();
            if (!request.dryRun()) {
                write(files, node, plan, progress);
            }
            return new Result(
                    files.version().node(),
                    files.version().savedAt(),
                    files.paths(),
                    ControlPlaneBackup.skipped(listing, scope.identities()),
                    runbook);
        } catch (OperatorException failed) {
            throw withoutAdviceForCluster(failed, request.host());
        }
    }

    private static void write(
            ClusterFiles files, AdoptedNode node, ClusterFiles.Plan plan, NoticeListener progress)
            throws IOException, InterruptedException {
        try {
            files.write(node, plan, progress);
        } catch (OperatorException failed) {
            throw failed.withUnchanged("Some of the files may have been written.");
        }
    }

    /// Returns the time against which the files are reviewed, or the epoch if it is unknown.
    private Instant latestPoint() throws IOException {
        return Branches.of(scope.allBranches())
                .main()
                .window()
                .latest()
                .map(RecoveryWindow.Range::end)
                .orElse(Instant.EPOCH);
    }

    /// Replaces advice that works only for the hosts in a spec.
    private static OperatorException withoutAdviceForCluster(
            OperatorException failed, HostSpec host) {
        if (failed.code() == ErrorCode.SSH_HOST_KEY_UNKNOWN) {
            return failed.withRemedy(
                    Subcommand.HOST_TRUST.with(
                            "--ssh", SshTarget.list(host.ssh().stream().toList())));
        }
        if (failed.code() == ErrorCode.HOST_COMMAND_FAILED
                || failed.code() == ErrorCode.HOST_UNREACHABLE) {
            return failed.withRemedy(
                    Remedy.check("correct this on node " + host.name()).then(Remedy.RETRY));
        }
        return failed;
    }

    private List<String> runbook(Request request, ClusterFiles files, AdoptedNode node)
            throws IOException, InterruptedException {
        String hostname = node.call("read the hostname", "uname", "-n").toLowerCase(Locale.ROOT);
        List<String> addresses = node.call("list the addresses", "addresses").lines().toList();
        if (addresses.isEmpty() || !Urls.isHostName(hostname)) {
            throw ErrorCode.HOST_COMMAND_FAILED.error(
                    "node %s has no IP address, or no valid hostname: %s"
                            .formatted(node.host().name(), Text.printable(hostname)),
                    Remedy.NONE);
        }
        // `cluster adopt` must reach etcd there.
        String given = request.host().address();
        String address = addresses.contains(given) ? given : addresses.getFirst();
        return runbook(
                new Page(
                        scope.name(),
                        hostname,
                        files.config(address),
                        commands(request.options())));
    }

    static List<String> runbook(Page page) {
        return new Templates(NodePreparation.class).lines("otherAddresses", Map.of("page", page));
    }

    /// The values for the runbook's template.
    ///
    /// @param node the name of the new node in Kubernetes
    /// @param commands adopt the new cluster and restore into it
    record Page(String cluster, String node, KubeadmConfig config, List<String> commands) {}

    /// Returns the commands that adopt the new cluster under the old name and store, and restore
    /// it.
    private List<String> commands(Options options) {
        Remedy adopt =
                Subcommand.CLUSTER_ADOPT
                        .on(scope.name())
                        .withAll(options.node())
                        .withAll(options.repository())
                        .withAll(options.kit());
        Remedy restore =
                Subcommand.RESTORE_RUN
                        .on(scope.name())
                        .with("--latest", "--in-place")
                        .withAll(options.kit())
                        .withAll(options.identities());
        return List.of(adopt.text(), restore.text());
    }
}
