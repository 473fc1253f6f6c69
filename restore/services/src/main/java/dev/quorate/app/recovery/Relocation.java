package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.codec.SpecWriter;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Chooses the spec of a cluster whose data is replaced, which may move it to other hosts or
/// addresses.
///
/// @param before the cluster at its stored addresses
record Relocation(
        SpecLoader specs, ManagedCluster cluster, ClusterView before, ProgressListener progress) {
    /// Returns the stored spec, with as many members as the hosts show.
    ManagedSpec unmoved() throws IOException, InterruptedException {

        var stored = cluster.spec();
        // The spec may be from before the cluster grew. An even count is a replacement in
        // progress.
        int members =
                (int)
                        before.hosts().stream()
                                .filter(host ->
                                        host.dataOwner().filter(DataOwner::ours).isPresent())
                                .count();
        members = Math.min(Math.max(members, before.voters().size()), stored.hosts().size());
        return stored.withMembers(Math.max(stored.members(), members - (members + 1) % 2));
    }

    /// Returns the new spec. Hosts that the file omits stay in it as draining, so that their
    /// members are read and stopped.
    ManagedSpec spec(Path file) throws IOException, InterruptedException {

        var stored = cluster.spec();

        var wanted = specs.readMove(file, cluster, progress);
        specs.requireLogins(wanted, file, stored, progress);
        var after = cluster.observe(wanted, Cluster.PROBE_TIMEOUT);
        var hosts = new ArrayList<>(wanted.hosts());
        for (var old : before.hosts()) {
            if (wanted.hosts().stream().noneMatch(old.spec()::samePlaceAs)
                    && !moved(old, after, stored.members())) {
                hosts.add(draining(old.spec(), hosts));
            }
        }
        var spec = wanted.withHosts(hosts);
        if (new SpecReader(cluster.managerState().store()).readStored("", SpecWriter.yaml(spec))
                instanceof SpecResult.Invalid) {
            throw ErrorCode.SPEC_INVALID.error(
                    "%s gives the address, ports or data directory of a current host to a different host"
                            .formatted(file),
                    Subcommand.CLUSTER_SPEC
                            .on(cluster.name())
                            .then(
                                    Remedy.check(
                                            "in %s, copy that host unchanged from this output, or give it another address"
                                                    .formatted(file))));
        }
        return spec;
    }

    /// Returns whether nothing remains at a host's old address, or its disk is now one of the new
    /// hosts.
    private static boolean moved(HostView old, ClusterView after, int members) {
        var found = after.hosts().stream().filter(HostView::owned).toList();
        return old.reachable()
                ? found.stream()
                                .anyMatch(host ->
                                        old.owned() && host.dataOwner().equals(old.dataOwner()))
                        || (old.isEmpty() && after.host(old.name()).isPresent())
                : !old.anyEtcdResponds()
                        && (found.size() >= members
                                || found.stream().anyMatch(host -> host.name().equals(old.name())));
    }

    private static HostSpec draining(HostSpec old, List<HostSpec> others) {
        var names = others.stream().map(HostSpec::name).toList();
        var name = old.name();
        while (names.contains(name)) {
            name += "-old";
        }
        return new HostSpec(
                name,
                old.address(),
                old.zone(),
                old.ssh(),
                old.clientPort(),
                old.peerPort(),
                old.dataDir(),
                true);
    }
}
