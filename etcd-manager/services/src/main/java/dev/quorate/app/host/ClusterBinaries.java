package dev.quorate.app.host;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.EtcdReleaseService;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.ssh.ServingProcess;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Finds etcd binaries for the data of a cluster. An adopted cluster may run any release, on a
/// machine that can download nothing. So any installed release of its minor version will do, and
/// the last resort is a copy of a member's binaries, which is used for no other cluster.
public final class ClusterBinaries {
    private final Clusters clusters;
    private final EtcdInstaller installer;
    private final Machine machine;

    public ClusterBinaries(Clusters clusters, EtcdInstaller installer, Machine machine) {
        this.clusters = clusters;
        this.installer = installer;
        this.machine = machine;
    }

    /// Finds or installs binaries that can read data of this version.
    public EtcdBinaries of(Cluster cluster, EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException {
        return from(cluster, version, exact -> installer.binaries(exact, progress));
    }

    /// @param source finds or downloads one exact version
    public EtcdBinaries from(
            Cluster cluster, EtcdVersion version, ClusterReconciler.Binaries source)
            throws IOException, InterruptedException {
        return switch (cluster) {
            case ManagedCluster _ -> source.of(version);
            case AdoptedCluster adopted -> anyPatchOrCopy(adopted, version, source);
        };
    }

    private EtcdBinaries anyPatchOrCopy(
            AdoptedCluster cluster, EtcdVersion version, ClusterReconciler.Binaries source)
            throws IOException, InterruptedException {
        var installed = EtcdReleases.on(machine).findMinor(version);
        try {
            return installed.isPresent() ? installed.get() : source.of(version);
        } catch (OperatorException unavailable) {
            Optional<EtcdBinaries> copy = copied(cluster, version);
            if (copy.isEmpty()) {
                throw withAdviceToCopy(unavailable, cluster, version);
            }
            return copy.get();
        }
    }

    private static OperatorException withAdviceToCopy(
            OperatorException unavailable, AdoptedCluster cluster, EtcdVersion version)
            throws IOException {
        boolean kubeadm = cluster.spec().access().installation() == InstallationKind.KUBEADM;
        if (kubeadm && !version.etcdctlRestores() && !version.kubeadmImageHasEtcdutl()) {
            return unavailable;
        }
        Remedy copy =
                Subcommand.ETCD_INSTALL
                        .on(cluster.name())
                        .with("--from-cluster")
                        .comment("instead, from a running member")
                        .inContainer(Remedy.NONE);
        return unavailable.withRemedy(unavailable.remedy().then(copy));
    }

    private Optional<EtcdBinaries> copied(Cluster cluster, EtcdVersion version) throws IOException {
        return EtcdReleases.on(machine).findCopy(cluster.record().uid(), version.line());
    }

    /// Copies the binaries at adoption, if this machine has none. Only root does so automatically,
    /// because other users would run them with their own access to the keys.
    public void copyIfMissing(Cluster cluster, EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException {
        try {
            if (machine.root()
                    && copied(cluster, version).isEmpty()
                    && EtcdReleases.on(machine).findMinor(version).isEmpty()) {
                copyFromMember(cluster, progress);
            }
        } catch (OperatorException | IOException _) {
            // Most machines can download a release, and a drill that cannot prints the remedies.
        }
    }

    /// Copies the binaries of a named cluster on request.
    public EtcdReleaseService.Installed copy(@Nullable String name, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var cluster = clusters.openAdopted(name, ClusterBinaries::needsNoCopy)) {
            return EtcdReleaseService.installed(copyFromMember(cluster, progress));
        }
    }

    private static OperatorException needsNoCopy(ManagedCluster cluster) throws IOException {
        return ErrorCode.NOT_APPLICABLE.error(
                "cluster \"%s\" runs binaries that Quorate has installed".formatted(cluster.name()),
                Subcommand.ETCD_INSTALL.with(cluster.spec().version()));
    }

    /// Copies and pins the binaries of the first healthy member on this machine or on a host of the
    /// spec.
    private EtcdBinaries copyFromMember(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        var reasons = new LinkedHashSet<String>();
        var members = cluster.observe(Cluster.PROBE_TIMEOUT).voters();
        for (var member : members.stream().filter(MemberView::healthy).toList()) {
            var version =
                    EtcdVersion.reported(member.answered().orElseThrow().version())
                            .orElseThrow(() -> new IOException("etcd reports an unknown version"));
            var endpoint = member.endpoint();
            for (var host : hosts(cluster, endpoint.address())) {
                var node =
                        new SshConnection(
                                host, clusters.sshRoot(), Subcommand.HOST_TRUST.on(cluster.name()));
                var process = new ServingProcess(node, endpoint.address(), endpoint.port());
                var place = host.local() ? "this machine" : host.name();
                try (var _ = progress.task("Copying etcd from " + place)) {
                    var copy =
                            EtcdReleases.on(machine)
                                    .importCopy(
                                            cluster.record().uid(),
                                            version,
                                            (names, target) ->
                                                    process.copyPrograms(names, target)
                                                            + " on "
                                                            + place);
                    progress.note("Copied etcd %s from %s".formatted(version, copy.detail()));
                    copy.digests()
                            .forEach((binary, digest) ->
                                    progress.report(
                                            NoticeListener.Kind.DETAIL,
                                            "%-8s sha256:%s".formatted(binary.fileName(), digest)));
                    return copy;
                } catch (IOException failed) {
                    reasons.add("%s on %s: %s".formatted(endpoint, place, failed.getMessage()));
                }
            }
        }
        throw ErrorCode.ETCD_NOT_FOUND.error(
                "cannot copy the etcd binaries of cluster \"%s\": %s"
                        .formatted(
                                cluster.name(),
                                reasons.isEmpty()
                                        ? "no healthy member is on this machine or on a host of the"
                                                + " spec"
                                        : String.join("; ", reasons)),
                "Nothing was installed or run.",
                Subcommand.ETCD_INSTALL
                        .with("VERSION", "--from", "FILE")
                        .comment("an official release archive"));
    }

    /// Returns the hosts that may have a member's address.
    private static List<HostSpec> hosts(Cluster cluster, String address) throws IOException {
        var ip = InetAddress.getByName(address);
        return ip.isLoopbackAddress() || NetworkInterface.getByInetAddress(ip) != null
                ? List.of(AdoptedAccess.host("local", address, Optional.empty()))
                : cluster.spec().accessibleHosts().stream()
                        .filter(host -> !host.local() && host.address().equalsIgnoreCase(address))
                        .toList();
    }

    /// Returns the platform of the binaries that run on this machine.
    public Platform localPlatform() {
        return machine.platform();
    }

    /// Returns an official release, and downloads it if necessary.
    public EtcdBinaries release(EtcdVersion version, Platform platform, ProgressListener progress)
            throws IOException, InterruptedException {
        return installer.binaries(version, platform, progress);
    }

    /// Returns an official release if this machine already has it.
    public Optional<EtcdBinaries> installedRelease(EtcdVersion version, Platform platform)
            throws IOException, InterruptedException {
        return installer.find(version, platform);
    }

    /// See [EtcdInstaller#verify].
    public void verify(EtcdBinaries binaries) throws IOException, InterruptedException {
        installer.verify(binaries);
    }
}
