package dev.quorate.cli.restore;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.install.VersionCompatibility;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What is to be restored, where to, and how.
final class RestoreOptions {
    @ArgGroup(exclusive = true, multiplicity = "1")
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--deleted-before",
            paramLabel = "TIME",
            description = "With --before-delete: only deletions up to then count.")
    private @Nullable String deletedBefore;

    @Option(names = "--as", paramLabel = "NAME", description = "Restore as a new cluster.")
    @Nullable String as;

    @Option(
            names = "--local",
            paramLabel = "N",
            description = "With --as: N members on this machine.")
    private @Nullable Integer local;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "With --as: the new cluster's specification.")
    private @Nullable Path file;

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Restore to a snapshot file that etcd's own restore tool takes.")
    @Nullable Path toFile;

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description = "Without -f: the etcd to run (default: the backup's).")
    private @Nullable String version;

    @Option(
            names = "--no-bump",
            description = {
                "Do not raise revisions. Watchers that resume from before the restore can then miss"
                        + " changes."
            })
    private boolean noBump;

    @Option(
            names = "--keep-history",
            description = {
                "Keep the revisions before the wanted one readable. Revisions are not raised then,"
                        + " etcd starts slower, and with --local nothing compacts them."
            })
    private boolean keepHistory;

    @Option(
            names = "--ca",
            paramLabel = "DIR",
            description = "Use these certificate authorities instead of new ones.")
    @Nullable Path authorities;

    void check(CommandLine commandLine) {
        if ((as == null) == (toFile == null)) {
            throw new ParameterException(
                    commandLine,
                    "Say where to: --as NAME (--local N | -f FILE), or --to-file FILE");
        }
        if (as != null && (local == null) == (file == null)) {
            throw new ParameterException(commandLine, "--as needs either --local N or -f FILE");
        }
        if (toFile != null && (local != null || file != null)) {
            throw new ParameterException(commandLine, "--local and -f go with --as");
        }
        if (version != null && file != null) {
            throw new ParameterException(
                    commandLine, "--etcd-version: with -f, FILE names the etcd to run");
        }
        if (version != null) {
            EtcdVersionOption.parse(version, commandLine);
        }
        if (deletedBefore != null && !target.beforeDelete()) {
            throw new ParameterException(commandLine, "--deleted-before goes with --before-delete");
        }
        if (as != null) {
            try {
                DnsLabel.ofNewCluster(as);
            } catch (IllegalArgumentException malformed) {
                throw new ParameterException(
                        commandLine, "--as: " + malformed.getMessage(), malformed);
            }
        }
        target.check(commandLine);
    }

    /// @param now for times that are so long ago
    RestoreTarget target(Instant now, CommandLine commandLine) {
        return target.target(Optional.ofNullable(deletedBefore), now, commandLine);
    }

    /// @param highest revision that is known of
    RestorePlan plan(RestorePoint choice, long highest, CommandLine commandLine) {
        var taken = EtcdVersion.parse(choice.route().base().manifest().etcdVersion());
        var wanted = version == null ? taken : version(commandLine);
        VersionCompatibility.check(taken, wanted);
        return new RestorePlan(choice, new RebuildOptions(bump(highest), keepHistory, wanted));
    }

    /// The same plan for the etcd that the new cluster will run, which a specification names.
    static RestorePlan servedBy(ClusterSpec spec, RestorePlan plan) {
        var shape = plan.shape();
        return new RestorePlan(
                plan.choice(),
                new RebuildOptions(shape.bump(), shape.historyKept(), spec.version()));
    }

    private RevisionBump bump(long highest) {
        if (keepHistory) {
            return RevisionBump.historyKept();
        }
        return noBump ? RevisionBump.leftOut() : RevisionBump.beyond(highest);
    }

    /// What a person should know before.
    List<String> caveats(RestorePlan plan) {
        var caveats = new ArrayList<>(plan.caveats());
        if (as != null) {
            caveats.addAll(plan.clusterCaveats(authorities == null));
        }
        return caveats;
    }

    private EtcdVersion version(CommandLine commandLine) {
        return EtcdVersionOption.parse(version == null ? "" : version, commandLine);
    }

    /// The specification of the new cluster. One made here encrypts its backups for whom those of
    /// the old one were last: nobody expects secrets that were sealed to lie about in the clear, or
    /// whoever was left out since to read them. Its databases may grow as large as those did, or it
    /// could take no writes.
    ///
    /// @param former of the old one, when it was backed up last
    ClusterSpec specification(
            AppContext app,
            Optional<ClusterSpec> former,
            RestorePlan plan,
            CommandLine commandLine,
            dev.quorate.app.ProgressListener progress)
            throws IOException, InterruptedException {
        var name = as == null ? "" : as;
        if (file != null) {
            var read = new SpecLoader(app, progress).read(file);
            if (!read.name().equals(name)) {
                throw new ParameterException(
                        commandLine,
                        "%s describes cluster '%s', not '%s'".formatted(file, read.name(), name));
            }
            VersionCompatibility.check(
                    EtcdVersion.parse(plan.choice().route().base().manifest().etcdVersion()),
                    read.version());
            return read;
        }
        var made =
                new LocalClusterSpec(
                                app.ports(),
                                LocalClusterSpec.portsOf(app.clusters().specifications()))
                        .create(
                                name,
                                local == null ? 0 : local,
                                plan.shape().version(),
                                app.stateDirectory().root().resolve("data").resolve(name))
                        .withRecipients(
                                former.map(spec -> spec.backup().recipients())
                                        .filter(last -> !last.isEmpty())
                                        .orElseGet(() -> recipients(plan)));
        long quota = former.map(spec -> spec.etcd().quotaBytes()).orElse(0L);
        var roomy = made.withQuota(Math.max(made.etcd().quotaBytes(), quota));
        // A history that was asked for is not to be compacted away after half a day.
        return keepHistory ? roomy.withFlags(Map.of()) : roomy;
    }

    private static List<String> recipients(RestorePlan plan) {
        return plan.choice()
                .route()
                .base()
                .manifest()
                .seal()
                .map(Manifest.Seal::recipients)
                .orElse(List.of());
    }
}
