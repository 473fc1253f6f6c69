package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.app.restore.RestoreRequest.NewCluster;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.install.VersionCompatibility;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Builds the spec of a restored cluster, which inherits the settings of its source.
record RestoredSpec(
        Clusters clusters,
        SpecLoader specs,
        EtcdInstaller installer,
        LocalHostAllocator localHosts,
        NewCluster cluster,
        RestorePlan plan,
        ProgressListener progress) {
    /// Builds the spec from the settings of the cluster that was backed up.
    ManagedSpec inheriting(ClusterSpec source) throws IOException, InterruptedException {
        ClusterSpec inherited =
                source instanceof ManagedSpec own ? own.withFlags(flags(own)) : source;
        if (cluster.specFile().isEmpty()) {
            return generate(inherited);
        }
        Path file = cluster.specFile().get();
        return checked(file, specs.readForRestore(file, Optional.of(inherited), progress));
    }

    /// Builds the spec if the settings of the cluster that was backed up are unknown.
    ManagedSpec withoutSource() throws IOException, InterruptedException {
        if (cluster.specFile().isPresent()) {
            Path file = cluster.specFile().get();
            return checked(file, specs.readForRestore(file, Optional.empty(), progress));
        }
        var encryption = plan.point().chain().base().manifest().encryption();
        return defaults()
                .withRecipients(encryption.map(Manifest.Encryption::recipients).orElse(List.of()));
    }

    private ManagedSpec defaults() throws IOException, InterruptedException {
        ManagedSpec defaults = local(localHosts, clusters, cluster, plan.version());
        return defaults.withFlags(flags(defaults));
    }

    private ManagedSpec checked(Path file, ManagedSpec spec) {
        if (!spec.name().equals(cluster.name())) {
            throw ErrorCode.USAGE.error(
                    "%s describes cluster '%s', not '%s'"
                            .formatted(file, spec.name(), cluster.name()),
                    Remedy.check(
                            "use --as %s, or change metadata.name in the file"
                                    .formatted(spec.name())));
        }
        VersionCompatibility.check(RestorePlan.backupVersion(plan.point()), spec.version());
        return spec;
    }

    private ManagedSpec generate(ClusterSpec source) throws IOException, InterruptedException {
        var version = plan.options().version();
        var spec = defaults().inheriting(source);
        if (version.sameLineAs(RestorePlan.backupVersion(plan.point()))
                && source.desiredVersion().stream().allMatch(version::sameLineAs)) {
            return spec;
        }
        // etcd exits on a flag that its version has removed. The plan shows the difference.
        var flags = new HashMap<>(spec.etcd().flags());
        flags.keySet().retainAll(installer.flags(version, progress));
        return spec.withFlags(flags);
    }

    /// Returns a default spec with ports that are free now.
    static ManagedSpec local(
            LocalHostAllocator localHosts,
            Clusters clusters,
            NewCluster cluster,
            EtcdVersion version)
            throws IOException {
        return localHosts
                .newSpecs()
                .create(
                        cluster.name(),
                        cluster.localMembers(),
                        version,
                        clusters.managerState().root().resolve("data").resolve(cluster.name()));
    }

    /// Returns the spec's etcd flags, without auto-compaction if the history is kept.
    /// Auto-compaction would remove the history that `--keep-history` preserves.
    private Map<String, String> flags(ManagedSpec spec) {
        var flags = new HashMap<>(spec.etcd().flags());
        flags.keySet()
                .removeIf(name ->
                        plan.options().historyKept() && name.startsWith("auto-compaction-"));
        return flags;
    }
}
