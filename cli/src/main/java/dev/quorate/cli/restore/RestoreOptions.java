package dev.quorate.cli.restore;

import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.manager.spec.value.DnsLabel;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/// The options that `restore plan` and `restore run` share.
final class RestoreOptions {
    @ArgGroup(exclusive = true, multiplicity = "1")
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--deleted-before",
            paramLabel = "TIME",
            description = "With --before-delete: ignore deletions after this time.")
    private @Nullable String deletedBefore;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Restore into a new cluster with this name. Requires --local or -f.")
    private @Nullable String as;

    @Option(
            names = "--local",
            paramLabel = "N",
            description = "With --as: run N members on this machine.")
    private @Nullable Integer local;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "With --as: the spec of the new cluster.")
    private @Nullable Path file;

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Restore to a new snapshot file for etcdutl snapshot restore.")
    private @Nullable Path toFile;

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description =
                    "The etcd version to restore for: the backup's minor version or the next"
                            + " (default: the backup's version). Not allowed with -f.")
    private @Nullable String version;

    @Option(
            names = "--no-bump",
            description =
                    "Do not bump the revision by 1,000,000,000. Watches that resume after the"
                            + " restore can then miss changes.")
    private boolean noBump;

    @Option(
            names = "--keep-history",
            description =
                    "Preserve earlier revisions. Implies --no-bump and slows down etcd's startup."
                            + " With --local, also disables auto-compaction.")
    private boolean keepHistory;

    @Option(
            names = "--ca",
            paramLabel = "DIR",
            description = "Use the CAs in this directory instead of creating new ones.")
    private @Nullable Path caDirectory;

    /// Validates the options and returns them as a request.
    ///
    /// @param now the base for relative times
    RestoreRequest request(Instant now, CommandLine commandLine) {
        if ((as == null) == (toFile == null)) {
            throw new ParameterException(
                    commandLine,
                    "specify one destination: --as NAME (--local N | -f FILE) or --to-file FILE");
        }
        if (as != null && (local == null) == (file == null)) {
            throw new ParameterException(commandLine, "--as requires either --local N or -f FILE");
        }
        if (toFile != null && (local != null || file != null)) {
            throw new ParameterException(commandLine, "--local and -f require --as");
        }
        if (version != null && file != null) {
            throw new ParameterException(
                    commandLine,
                    "--etcd-version cannot be used with -f: set the version in the spec");
        }
        var etcdVersion =
                Optional.ofNullable(version)
                        .map(text -> EtcdVersionOption.parse(text, commandLine));
        if (deletedBefore != null && !target.beforeDelete()) {
            throw new ParameterException(commandLine, "--deleted-before requires --before-delete");
        }
        var destination = destination(commandLine);
        return new RestoreRequest(
                target.target(Optional.ofNullable(deletedBefore), now, commandLine),
                destination,
                etcdVersion,
                noBump,
                keepHistory);
    }

    private RestoreRequest.Destination destination(CommandLine commandLine) {
        if (as == null) {
            return new RestoreRequest.ToFile(Objects.requireNonNull(toFile));
        }
        try {
            DnsLabel.ofNewCluster(as);
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(commandLine, "--as: " + malformed.getMessage(), malformed);
        }
        return new RestoreRequest.NewCluster(
                as,
                local == null ? 0 : local,
                Optional.ofNullable(file),
                Optional.ofNullable(caDirectory));
    }
}
