package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.host.HostTrust;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.cli.command.KitInput;
import dev.quorate.cli.host.HostKeyPrompt;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.restore.NodeFileOptions;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.SshFormat;
import dev.quorate.nodes.kubeadm.NodePreparation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Exports the control plane files from the escrow.
@Command(
        name = "export-files",
        description = {
            "Export the saved files of kubeadm, k3s or RKE2 nodes",
            "--to-dir writes each saved version of each node as a tar file with mode 0600. For k3s"
                    + " and RKE2, a version has the server token and the configuration of its time."
                    + " Requires the identity of an escrow recipient.",
            "--to-node begins the rebuild of a kubeadm control plane on other addresses and"
                + " hostnames. It writes the cluster's CAs, service account keys and encryption"
                + " configuration on an empty node, and prints the runbook for the remaining steps."
        },
        footer = {
            "  quorate backup export-files -c prod --to-dir saved --identity recovery.txt",
            "  quorate backup export-files --recovery-kit prod.kit --to-node ops@192.0.2.21"
        })
public final class BackupExportFilesCommand extends RepositoryCommand {
    private static final String LOCAL = "local";

    @Option(
            names = "--to-dir",
            paramLabel = "DIR",
            description = "Directory for the tar files. It is created if necessary.")
    private @Nullable Path directory;

    @Option(
            names = "--to-node",
            paramLabel = "NODE",
            description =
                    "Empty kubeadm node that gets the cluster's files: [USER@]HOST[:PORT] for SSH,"
                            + " or local for this machine.")
    private @Nullable String node;

    @Option(
            names = "--ssh-key",
            paramLabel = "FILE",
            description = "Private key for --to-node. Default: from OpenSSH's configuration.")
    private @Nullable Path sshKey;

    @Mixin private NodeFileOptions files;
    @Mixin private IdentityOption identity;
    @Mixin private ConfirmOptions confirm;

    @Override
    protected boolean changesState() {
        return false;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (node != null && directory == null) {
            return prepare(node);
        }
        if (node != null || directory == null) {
            throw usageError("pass either --to-dir or --to-node");
        }
        for (String name : List.of("--ssh-key", "--files-at", "--accept-file", "--dry-run")) {
            if (spec.commandLine().getParseResult().hasMatchedOption(name)) {
                throw usageError(name + " requires --to-node");
            }
        }
        try (var scope = openTrusted().withIdentities(identity.identities())) {
            ControlPlaneBackup.FileExport export =
                    ControlPlaneBackup.export(scope, directory.toAbsolutePath().normalize());
            terminal().print(export, output.format, this::print);
            return exitCode(export.skipped());
        }
    }

    private int prepare(String target) throws IOException, InterruptedException {
        InstantSource clock = services().clock();
        FileRebuild.Choice choice = files.choice(clock.instant(), spec.commandLine());
        if (target.equals(LOCAL) && sshKey != null) {
            throw usageError("--ssh-key cannot be used with --to-node local");
        }
        try (var scope = openTrusted().withIdentities(identity.identities())) {
            HostSpec host =
                    target.equals(LOCAL)
                            ? AdoptedAccess.host(LOCAL, "127.0.0.1", Optional.empty())
                            : trusted(target);
            var request =
                    new NodePreparation.Request(host, choice, confirm.dryRun, options(target));
            NodePreparation.Result result =
                    new NodePreparation(scope, clusters().sshRoot(), clock)
                            .run(request, terminal());
            terminal()
                    .print(result, output.format, _ -> result.runbook().forEach(terminal()::data));
            if (confirm.dryRun) {
                terminal().remark("this dry run wrote no files, so do not follow the runbook yet");
            }
            return exitCode(result.skipped());
        }
    }

    /// Returns a server, after the operator has confirmed its host key.
    private HostSpec trusted(String target) throws IOException, InterruptedException {
        SshTarget ssh;
        try {
            ssh = SshFormat.parse(target, Optional.ofNullable(sshKey));
        } catch (IllegalArgumentException malformed) {
            throw usageError("--to-node: " + malformed.getMessage());
        }
        HostTrust keys = HostTrust.of(clusters(), List.of(ssh));
        new HostKeyPrompt(terminal(), confirm, keys).trustUnknownKeys();
        return keys.hosts().getFirst();
    }

    private NodePreparation.Options options(String target) {
        List<String> adoption =
                target.equals(LOCAL) ? List.of("--discover") : List.of("--ssh", target);
        return new NodePreparation.Options(
                Stream.concat(adoption.stream(), given("--ssh-key").stream()).toList(),
                Stream.concat(store.location().stream(), trust.arguments().stream()).toList(),
                given("--recovery-kit"),
                given("--identity"));
    }

    /// Returns an option as it was given.
    private List<String> given(String name) {
        return KitInput.repeated(spec.findOption(name));
    }

    private int exitCode(List<String> skipped) {
        skipped.forEach(reason -> terminal().warning("the export is incomplete: " + reason));
        return skipped.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void print(ControlPlaneBackup.FileExport export) {
        for (ControlPlaneBackup.ExportedFiles version : export.versions()) {
            terminal()
                    .data(
                            "Exported node %s as of %s to %s"
                                    .formatted(
                                            version.node(),
                                            Text.time(version.savedAt()),
                                            version.file()));
            version.changed()
                    .forEach(path -> terminal().data("  changed: " + Text.printable(path)));
        }
    }
}
