package dev.quorate.app.host;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.EtcdReleaseService;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.host.ssh.ServingProcess;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Finds etcd binaries for the data of an external cluster. It may run any release, on a machine
/// that can download nothing. So any installed release of its minor version will do, and the last
/// resort is a copy of a member's binaries, which is used for no other cluster.
public record ExternalBinaries(AppContext app, Cluster cluster) {
    /// @param source finds or downloads one exact version
    public EtcdBinaries of(EtcdVersion version, ClusterReconciler.Binaries source)
            throws IOException, InterruptedException {
        var installed = app.releases().findMinor(version);
        try {
            return installed.isPresent() ? installed.get() : source.of(version);
        } catch (OperatorException unavailable) {
            return copied(version)
                    .orElseThrow(() ->
                            app.machine().container()
                                    ? unavailable
                                    : unavailable.withRemedy(
                                            "%s\nquorate etcd copy -c %s  # instead, from a running member"
                                                    .formatted(
                                                            unavailable.remedy(), cluster.name())));
        }
    }

    private Optional<EtcdBinaries> copied(EtcdVersion version) throws IOException {
        return app.releases().findCopy(cluster.record().uid(), version.line());
    }

    /// Copies the binaries at adoption, if this machine has none. Only root does so automatically,
    /// because other users would run them with their own access to the keys.
    public void copyIfMissing(EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException {
        try {
            if (app.machine().root()
                    && copied(version).isEmpty()
                    && app.releases().findMinor(version).isEmpty()) {
                copy(progress);
            }
        } catch (OperatorException | IOException _) {
            // Most machines can download a release, and a drill that cannot prints the remedies.
        }
    }

    /// Copies the binaries of a named cluster on request.
    public static EtcdReleaseService.Installed copy(
            AppContext app, @Nullable String name, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var cluster = app.open(name)) {
            if (!cluster.isExternal()) {
                throw ErrorCode.NOT_APPLICABLE.error(
                        "cluster \"%s\" runs binaries that Quorate has installed"
                                .formatted(cluster.name()),
                        "quorate etcd install " + cluster.managedSpec().version());
            }
            return EtcdReleaseService.installed(new ExternalBinaries(app, cluster).copy(progress));
        }
    }

    /// Copies and pins the binaries of the first healthy member on this machine or on a host of the
    /// spec.
    private EtcdBinaries copy(ProgressListener progress) throws IOException, InterruptedException {
        var reasons = new LinkedHashSet<String>();
        var members = cluster.observe(AppContext.PROBE_TIMEOUT).voters();
        for (var member : members.stream().filter(MemberView::healthy).toList()) {
            var version =
                    EtcdVersion.reported(member.answered().orElseThrow().version())
                            .orElseThrow(() -> new IOException("etcd reports an unknown version"));
            var endpoint = member.endpoint();
            for (var host : hosts(endpoint.address())) {
                var node = new SshConnection(host, app.sshRoot(), "-c " + cluster.name());
                var process = new ServingProcess(node, endpoint.address(), endpoint.port());
                var place = host.local() ? "this machine" : host.name();
                try (var _ = progress.task("Copying etcd from " + place)) {
                    var copy =
                            app.releases()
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
                "quorate etcd install VERSION --from FILE  # an official release archive");
    }

    /// Returns the hosts that may have a member's address.
    private List<HostSpec> hosts(String address) throws IOException {
        var ip = InetAddress.getByName(address);
        return ip.isLoopbackAddress() || NetworkInterface.getByInetAddress(ip) != null
                ? List.of(ExternalSpec.host("local", address, Optional.empty()))
                : cluster.spec().accessibleHosts().stream()
                        .filter(host -> !host.local() && host.address().equalsIgnoreCase(address))
                        .toList();
    }
}
