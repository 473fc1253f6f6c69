package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// An etcd on the client port of a member that does not run. It is alone in its member list, under
/// the member's own URL.
///
/// @param clusterId another cluster's; or ours, of one that was removed and that somebody has
///   started again: it finds no quorum
/// @param ours whether it is such a one
/// @param since virtual nanoseconds
record Stranger(Machine machine, long clusterId, boolean ours, long since) {
    private static final long TERM = 99;
    private static final long INDEX = 4_711;

    /// @param ours of this cluster, if the machine has anything of it
    static Stranger on(Machine machine, boolean ours, long now) {
        var known = machine.data().filter(_ -> ours).map(DataDir::clusterId);
        return new Stranger(
                machine, known.orElse(Start.idOf("another cluster")), known.isPresent(), now);
    }

    private MemberId id() {
        return new MemberId(Start.idOf("stranger on " + machine.name()));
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
                ours ? "no read through the quorum" : "");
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
