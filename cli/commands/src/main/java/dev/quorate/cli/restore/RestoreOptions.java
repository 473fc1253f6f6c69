package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.wiring.Services;
import dev.quorate.cli.command.KitInput;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.GivenOptions;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The options that `restore plan` and `restore run` share.
final class RestoreOptions {
    @ArgGroup(exclusive = true, multiplicity = "1")
    private Target target = new Target();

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
            description =
                    "With --as: the spec of the new cluster. Omitted settings are inherited from"
                            + " the source. With --in-place: a spec with other hosts or addresses.")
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
                            + " Auto-compaction is not inherited.")
    private boolean keepHistory;

    @Option(
            names = "--ca-dir",
            paramLabel = "DIR",
            description =
                    "Use the CAs in peer-ca/ and client-ca/ of this directory instead of creating"
                            + " self-signed ones.")
    private @Nullable Path caDirectory;

    /// Validates the options and returns them as a request.
    ///
    /// @param now the base for relative times
    /// @param destinationRequired false for a plan
    RestoreRequest request(Instant now, boolean destinationRequired, CommandLine commandLine) {
        if (as == null ? toFile == null && destinationRequired : toFile != null) {
            throw new ParameterException(
                    commandLine,
                    "specify one destination: --in-place, --as NAME (--local N | -f FILE) or"
                            + " --to-file FILE");
        }
        if (as != null && (local == null) == (file == null)) {
            throw new ParameterException(commandLine, "--as requires either --local N or -f FILE");
        }
        if (as == null && (local != null || file != null)) {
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
        var destination = destination(commandLine);
        var given = new GivenOptions(commandLine);
        if (target.fromFile != null) {
            given.refuseBackupOptions();
        }
        if (as == null) {
            given.refuse("requires --as", "--ca-dir");
        }
        return new RestoreRequest(
                target(now, commandLine), destination, etcdVersion, noBump, keepHistory);
    }

    /// Validates and returns the target.
    RestoreTarget target(Instant now, CommandLine commandLine) {
        if (deletedBefore != null && !target.beforeDelete()) {
            throw new ParameterException(commandLine, "--deleted-before requires --before-delete");
        }
        return target.fromFile != null
                ? new RestoreTarget.File(target.fromFile.toAbsolutePath().normalize())
                : target.target(Optional.ofNullable(deletedBefore), now, commandLine);
    }

    @Nullable Path specFile() {
        return file;
    }

    /// Returns the given options that select the same point again, by their longest name.
    static Map<String, List<String>> repeated(
            CommandLine commandLine, String cluster, RestoreTarget target) {
        var options = new LinkedHashMap<String, List<String>>();
        if (!(target instanceof RestoreTarget.File)) {
            options.put("--cluster", List.of("-c", cluster));
        }
        for (var given : commandLine.getParseResult().matchedOptions()) {
            var name = given.longestName();
            options.putIfAbsent(
                    name, given.arity().max() == 0 ? List.of(name) : KitInput.repeated(given));
        }
        options.keySet()
                .removeAll(
                        List.of(
                                "--inspect",
                                "--output",
                                "--in-place",
                                "--dry-run",
                                "--confirm",
                                "--from-cluster",
                                "--files-at",
                                "--accept-file",
                                "--override",
                                "--reason"));
        if (target instanceof RestoreTarget.File) {
            options.remove("--cluster");
        }
        if (target instanceof RestoreTarget.Time time) {
            // A relative time would mean a later point by then.
            options.put("--to-time", List.of("--to-time", Text.exactTime(time.at())));
        }
        return options;
    }

    /// Adds a file to the targets that every kind of restore accepts.
    static final class Target extends TargetOptions {
        @Option(
                names = "--from-file",
                paramLabel = "FILE",
                description =
                        "A snapshot file of any tool, or the data directory of a stopped member,"
                            + " instead of a backup. See quorate snapshot verify for the formats.")
        private @Nullable Path fromFile;
    }

    /// The service for one restore, and the repository that it reads from.
    record Source(RestoreService service, Closeable repository) implements Closeable {
        @Override
        public void close() throws IOException {
            repository.close();
        }
    }

    /// Opens the repository of the cluster, or a temporary one for `--from-file`.
    Source open(
            Services services,
            ClusterOption cluster,
            Optional<StoreAddress> store,
            IdentityOption identity,
            TrustOption trust,
            HistoryOptions history,
            Terminal terminal)
            throws IOException, InterruptedException {
        if (target.fromFile != null) {
            var staged = services.snapshotFiles().stage(target.fromFile, terminal);
            return new Source(services.restores(staged.scope()), staged::close);
        }
        var identities = identity.identities();
        var scope =
                trust.open(
                                services.repositories(),
                                cluster.name,
                                store.map(StoreChoice::of).orElse(StoreChoice.CONFIGURED))
                        .choosing(history.choice())
                        .withIdentities(identities);
        return new Source(services.restores(scope), scope::close);
    }

    private RestoreRequest.Destination destination(CommandLine commandLine) {
        if (as == null) {
            return toFile == null
                    ? new RestoreRequest.Undecided()
                    : new RestoreRequest.ToFile(toFile);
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

    /// Returns `restore run` with the result of [#repeated].
    static Remedy runCommand(Map<String, List<String>> options) {
        var others = new LinkedHashMap<>(options);
        List<String> cluster = others.remove("--cluster");
        Remedy run =
                cluster == null
                        ? Subcommand.RESTORE_RUN.run()
                        : Subcommand.RESTORE_RUN.on(cluster.getLast());
        return run.withAll(others.values().stream().flatMap(List::stream).toList());
    }
}
