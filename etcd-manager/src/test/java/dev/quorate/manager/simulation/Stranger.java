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
/// @param ours true for a removed member of this cluster that was restarted and has no quorum;
///   false for another cluster
/// @param since virtual nanoseconds
record Stranger(Machine machine, long clusterId, boolean ours, long since) {
    private static final long TERM = 99;
    private static final long INDEX = 4_711;

    /// @param ours whether to use this cluster's ID, if the machine has data
    static Stranger on(Machine machine, boolean ours, long now) {
        var known = machine.data().filter(_ -> ours).map(DataDir::clusterId);
        return new Stranger(
                machine, known.orElse(Start.idOf("another cluster")), known.isPresent(), now);
    }

    private MemberId id() {
        return new MemberId(Start.idOf("foreign etcd on " + machine.name()));
    }

    EndpointProbe probe(String version) {
        return new EndpointProbe(
                Optional.of(
                        new EndpointProbe.Status(
                                clusterId,
                                id(),
                                ours ? Optional.empty() : Optional.of(id()),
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
                !ours,
                true,
                List.of(),
                ours ? "linearizable read failed" : "");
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
