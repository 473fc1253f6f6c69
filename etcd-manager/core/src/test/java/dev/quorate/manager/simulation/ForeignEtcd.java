package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// A foreign etcd on the client port of a stopped member. Its member list contains only itself,
/// with that member's URL.
///
/// @param sameCluster true for a removed member of this cluster that was restarted and has no
///   quorum; false for another cluster
/// @param since virtual nanoseconds
record ForeignEtcd(Machine machine, long clusterId, boolean sameCluster, long since) {
    private static final long TERM = 99;
    private static final long INDEX = 4_711;

    /// @param sameCluster whether to use this cluster's ID, if the machine has data
    static ForeignEtcd on(Machine machine, boolean sameCluster, long now) {
        var known = machine.data().filter(_ -> sameCluster).map(DataDir::clusterId);
        return new ForeignEtcd(
                machine, known.orElse(EtcdStartup.idOf("another cluster")), known.isPresent(), now);
    }

    private MemberId id() {
        return new MemberId(EtcdStartup.idOf("foreign etcd on " + machine.name()));
    }

    EndpointProbe probe(String version) {
        return new EndpointProbe(
                Optional.of(
                        new EndpointProbe.Status(
                                clusterId,
                                id(),
                                sameCluster ? Optional.empty() : Optional.of(id()),
                                false,
                                TERM,
                                INDEX,
                                INDEX,
                                INDEX,
                                version,
                                "",
                                INDEX,
                                INDEX,
                                List.of())),
                !sameCluster,
                true,
                List.of(),
                sameCluster ? "linearizable read failed" : "");
    }

    MemberList members(boolean barrier) {
        var spec = machine.spec();
        return new MemberList(
                clusterId,
                id(),
                TERM,
                barrier,
                List.of(
                        new EtcdMember(
                                id(),
                                "default",
                                List.of(spec.peerUrl()),
                                List.of(spec.clientUrl()),
                                false)));
    }
}
