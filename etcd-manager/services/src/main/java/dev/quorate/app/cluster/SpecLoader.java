package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.host.HostsCheck;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.manager.apply.MemberVersions;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Reads a spec file and validates it as far as possible before anything is changed.
///
/// Hosts are checked against this machine. Flags are checked against the spec's etcd version,
/// because etcd exits at once on an unknown flag.
public final class SpecLoader {
    private final Clusters clusters;
    private final ClusterStores stores;
    private final LocalHostAllocator localHosts;
    private final EtcdInstaller installer;
    private final Function<Servers, ServerCheck> serverChecks;

    public SpecLoader(
            Clusters clusters,
            ClusterStores stores,
            LocalHostAllocator localHosts,
            EtcdInstaller installer,
            Function<Servers, ServerCheck> serverChecks) {
        this.clusters = clusters;
        this.stores = stores;
        this.localHosts = localHosts;
        this.installer = installer;
        this.serverChecks = serverChecks;
    }

    /// Checks what the file alone can show.
    public static ClusterSpec validate(Path file) {
        return SpecReader.readAlone(file).orThrow();
    }

    /// Returns the name of the cluster that a file describes.
    public static String nameIn(Path file) {
        return SpecReader.nameIn(file);
    }

    /// Reads the spec of a restored cluster, which inherits omitted settings from its source.
    public ManagedSpec readForRestore(
            Path file, Optional<ClusterSpec> source, ProgressListener progress)
            throws IOException, InterruptedException {
        var reader = localHosts.reader();
        var spec = read(file, source.map(reader::inheriting).orElse(reader), List.of(), progress);
        if (!(spec instanceof ManagedSpec managed)) {
            throw notApplicable(
                    "%s describes an adopted cluster, which Quorate cannot create".formatted(file),
                    Remedy.check(
                            "use --to-file instead, and restore the file as `quorate dr runbook`"
                                    + " describes"));
        }
        return managed;
    }

    /// Reads the spec of a new managed or adopted cluster.
    public ClusterSpec readAny(Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        return read(file, localHosts.reader(), List.of(), progress);
    }

    /// Reads a changed spec and checks that it can be applied to the existing cluster.
    public ManagedSpec readChange(Path file, ManagedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        return withOccupiedHosts(file, readMove(file, cluster, progress), cluster);
    }

    /// Reads a changed spec and checks that it can be applied to the existing cluster.
    public AdoptedSpec readChange(Path file, AdoptedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        return switch (readFor(file, cluster, progress)) {
            case AdoptedSpec desired -> desired;
            case ManagedSpec _ -> throw otherKind(file, cluster, "have");
        };
    }

    /// Like [#readChange], but allows any change of the hosts, because all members are replaced.
    public ManagedSpec readMove(Path file, ManagedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        ManagedSpec desired =
                switch (readFor(file, cluster, progress)) {
                    case ManagedSpec managed -> managed;
                    case AdoptedSpec _ -> throw otherKind(file, cluster, "not have");
                };
        requireSameVersion(file, desired, cluster);
        return desired;
    }

    private ClusterSpec readFor(Path file, Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        var current = cluster.spec();
        var loaded =
                read(file, localHosts.reader().withCurrentSpec(current), current.hosts(), progress);
        var desired =
                clusters.checkSharing(
                        clusters.registry().keepingAssignedStore(loaded, current), progress);
        if (!desired.name().equals(current.name())) {
            throw notApplicable(
                    "%s describes cluster \"%s\", not \"%s\""
                            .formatted(file, desired.name(), current.name()),
                    Subcommand.CLUSTER_APPLY.on(desired.name()).with("-f", file, "--dry-run"));
        }
        return desired;
    }

    private static OperatorException otherKind(Path file, Cluster cluster, String requirement) {
        return notApplicable(
                "cannot switch between a managed and an adopted cluster: %s must %s spec.external"
                        .formatted(file, requirement),
                Subcommand.CLUSTER_SPEC.on(cluster.name()).comment("start from this spec"));
    }

    /// Keeps an omitted host in the spec, as draining, until its member has moved.
    private ManagedSpec withOccupiedHosts(Path file, ManagedSpec desired, Cluster cluster)
            throws IOException, InterruptedException {
        var current = cluster.spec();
        if (desired.hosts().containsAll(current.hosts())) {
            return desired;
        }
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var hosts = new ArrayList<>(desired.hosts());
        var changed = new ArrayList<String>();
        for (var at : view.hosts()) {
            var wanted = desired.host(at.name());
            if (!MemberHosts.mayHaveMember(view, at)
                    || wanted.filter(at.spec()::samePlaceAs).isPresent()) {
                continue;
            }
            hosts.add(at.spec().asDraining());
            // The stored spec is invalid if another host took over the name, address, ports or
            // directory.
            if (new SpecReader(clusters.managerState().store())
                            .readStored("", SpecWriter.yaml(desired.withHosts(hosts)))
                    instanceof SpecResult.Invalid) {
                changed.add(hosts.removeLast().name());
            }
        }
        if (!changed.isEmpty()) {
            throw notApplicable(
                    "%s changes hosts that have members: %s"
                            .formatted(file, String.join(", ", changed)),
                    Subcommand.CLUSTER_SPEC
                            .on(cluster.name())
                            .comment("copy these hosts unchanged from its output")
                            .then(
                                    Remedy.check(
                                            "to move a member, remove its host from the file and"
                                                    + " add another host with a new name")));
        }
        return desired.withHosts(hosts);
    }

    private ClusterSpec read(
            Path file, SpecReader reader, List<HostSpec> existingHosts, ProgressListener progress)
            throws IOException, InterruptedException {
        var spec = withCompleteStores(reader.read(file).orThrow());
        var problems = new HostsCheck(file).problems(spec.hosts(), existingHosts);
        if (!problems.isEmpty()) {
            throw new SpecResult.Invalid(file.toString(), problems, false).toException();
        }
        if (uploadsUnencrypted(spec.backup())) {
            progress.warning(
                    "backups will be uploaded unencrypted over HTTP; use an https endpoint"
                            + " or set backup.encryption.recipients");
        }
        if (!(spec instanceof ManagedSpec managed) || managed.etcd().flags().isEmpty()) {
            return spec;
        }
        var flags = installer.flags(managed.version(), progress);
        return reader.withKnownFlags(new FlagNames(managed.version(), flags))
                .read(file)
                .orThrow()
                .withStores(spec.backup().store(), spec.backup().secondary());
    }

    /// Returns the spec with the missing settings of its stores filled in. The stored spec has
    /// settings from the environment of an earlier command, which this one may lack.
    private ClusterSpec withCompleteStores(ClusterSpec spec) throws IOException {
        Optional<StoreAddress> primary = spec.backup().store();
        Optional<StoreAddress> secondary = spec.backup().secondary();
        Optional<BackupSettings> stored =
                clusters.registry().readableSpec(spec.name()).map(ClusterSpec::backup);
        Optional<StoreAddress> oldPrimary = stored.flatMap(BackupSettings::store);
        Optional<StoreAddress> oldSecondary = stored.flatMap(BackupSettings::secondary);
        boolean keepsARole = sameBucket(primary, oldPrimary) || sameBucket(secondary, oldSecondary);
        if (keepsARole) {
            return spec.withStores(
                    complete(primary, oldPrimary), complete(secondary, oldSecondary));
        }
        // The stores may have changed roles, as when the secondary store is promoted.
        return spec.withStores(complete(primary, oldSecondary), complete(secondary, oldPrimary));
    }

    private Optional<StoreAddress> complete(
            Optional<StoreAddress> given, Optional<StoreAddress> stored) {
        if (stored.isEmpty()) {
            return given.map(stores::complete);
        }
        return given.map(address -> stores.complete(address, stored.get()));
    }

    private static boolean sameBucket(Optional<StoreAddress> first, Optional<StoreAddress> second) {
        return first.isPresent()
                && second.isPresent()
                && first.get().sharesBucketWith(second.get());
    }

    private static boolean uploadsUnencrypted(BackupSettings backup) {
        return backup.recipients().isEmpty()
                && backup.store().filter(StoreAddress::isRemotePlaintext).isPresent();
    }

    private static OperatorException notApplicable(String problem, Remedy remedy) {
        return ErrorCode.SPEC_NOT_APPLICABLE.error(problem, remedy);
    }

    private static void requireSameVersion(Path file, ManagedSpec desired, ManagedCluster cluster)
            throws IOException {
        ManagedSpec current = cluster.spec();
        MemberVersions versions = cluster.memberVersions();
        boolean changed =
                versions.byMember().isEmpty()
                        ? !desired.version().equals(current.version())
                        : versions.lacks(desired.version());
        if (changed) {
            var refusal = UpgradePath.notByApplying(desired, versions.highest(current), file);
            throw notApplicable(refusal.problem(), refusal.remedy());
        }
    }

    /// Checks the servers that a file adds or changes; see [ServerCheck#requireLogins].
    public void requireLogins(
            ClusterSpec desired, Path file, ClusterSpec current, ProgressListener progress)
            throws InterruptedException {
        serverChecks.apply(new Servers(desired, file)).requireLogins(current, progress);
    }
}
