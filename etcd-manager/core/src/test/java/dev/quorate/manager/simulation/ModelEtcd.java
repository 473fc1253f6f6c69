package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.simulation.World.ActiveAlarm;
import dev.quorate.manager.simulation.World.RequestFault;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The etcd client of one simulated process.
final class ModelEtcd implements Etcd {
    private static final Duration ANSWER = Duration.ofMillis(3);

    static final Duration DEFRAGMENTATION = Duration.ofSeconds(8);
    private final World world;
    private final SimulatedProcess program;

    ModelEtcd(World world, SimulatedProcess program) {
        this.world = world;
        this.program = program;
    }

    @Override
    public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
        program.enter();
        var machine = world.machineAt(endpoint);
        var member = answering(machine, deadline, true);
        if (member.isEmpty()) {
            return foreignEtcd(machine, deadline)
                    .map(other -> other.probe(world.version().toString()))
                    .orElse(
                            new EndpointProbe(
                                    Optional.empty(), false, false, List.of(), "no answer"));
        }
        world.raft().settle();
        var data = member.get().data();
        var linearizable = world.raft().serves(member.get());
        program.spend(linearizable ? answer(machine) : deadline);
        var size = world.dbBytes();
        return new EndpointProbe(
                Optional.of(
                        new EndpointProbe.Status(
                                data.clusterId(),
                                new MemberId(member.get().id()),
                                member.get().leader().map(MemberId::new),
                                data.config()
                                        .peer(member.get().id())
                                        .map(Peer::learner)
                                        .orElse(true),
                                data.term(),
                                data.lastIndex(),
                                data.appliedIndex(),
                                data.revision(),
                                world.versions().of(machine).toString(),
                                world.versions().storageVersion(machine),
                                size,
                                size,
                                world.alarms().stream().map(ActiveAlarm::describe).toList())),
                linearizable,
                true,
                world.alarms().stream()
                        .filter(alarm -> alarm.member().value() == member.get().id())
                        .map(ActiveAlarm::name)
                        .toList(),
                linearizable ? "" : "linearizable read failed");
    }

    /// Returns the member if it answers within the deadline. A timeout consumes the full deadline.
    private Optional<Member> answering(Machine machine, Duration deadline, boolean afterDisk) {
        if (!machine.up() || !world.network().clientOpen(machine.index())) {
            program.spend(deadline);
            return Optional.empty();
        }
        if (machine.process().isEmpty()) {
            return Optional.empty();
        }
        if (!machine.answers()
                || !machine.process().get().responds()
                || tooLate(machine, deadline)
                || (afterDisk && machine.diskNanos() > deadline.toNanos())) {
            program.spend(deadline);
            return Optional.empty();
        }
        return machine.process();
    }

    private Optional<ForeignEtcd> foreignEtcd(Machine machine, Duration deadline) {
        return machine.foreignEtcd()
                .filter(_ -> world.network().clientOpen(machine.index()))
                .filter(_ -> !tooLate(machine, deadline));
    }

    private boolean tooLate(Machine machine, Duration deadline) {
        return world.network().clientLag(machine.index()) > deadline.toNanos();
    }

    private Duration answer(Machine machine) {
        return ANSWER.plusNanos(world.network().clientLag(machine.index()));
    }

    @Override
    public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException {
        program.enter();
        var machine = world.machineAt(endpoint);
        // The member list is in memory. Only a linearizable read waits for the disk.
        var member = answering(machine, deadline, barrier);
        if (member.isEmpty()) {
            var foreignEtcd =
                    foreignEtcd(machine, deadline)
                            .filter(other -> !(barrier && other.sameCluster()));
            if (foreignEtcd.isPresent()) {
                world.invariants().beforeForeignMemberList(program, foreignEtcd.get());
                return foreignEtcd.get().members(barrier);
            }
            throw new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer");
        }
        world.raft().settle();
        var asked = member.get();
        if (asked.data().config().peer(asked.id()).map(Peer::learner).orElse(true)) {
            throw new EtcdException(Kind.OTHER, "etcdserver: rpc not supported for learner");
        }
        if (barrier && !world.raft().serves(asked)) {
            program.spend(deadline);
            throw new EtcdException(Kind.DEADLINE, endpoint + ": linearizable read timed out");
        }
        var list = list(asked, barrier);
        if (barrier) {
            program.confirm(machine.index(), list);
        }
        program.spend(answer(machine));
        program.enter();
        return list;
    }

    private static MemberList list(Member asked, boolean barrier) {
        return new MemberList(
                asked.data().clusterId(),
                new MemberId(asked.id()),
                asked.data().term(),
                barrier,
                asked.data().config().peers().stream()
                        .map(peer ->
                                new EtcdMember(
                                        new MemberId(peer.id()),
                                        peer.name(),
                                        List.of(peer.peerUrl()),
                                        peer.clientUrl().isEmpty()
                                                ? List.of()
                                                : List.of(peer.clientUrl()),
                                        peer.learner()))
                        .toList());
    }

    @Override
    public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline)
            throws InterruptedException {
        return program.effect(
                "ask %s to %s".formatted(endpoint, change), () -> send(endpoint, change, deadline));
    }

    private ChangeOutcome send(Endpoint endpoint, MembershipChange change, Duration deadline) {
        var machine = world.machineAt(endpoint);
        world.invariants().beforeRequest(program, machine, change);
        if (!machine.up()
                || !world.network().clientOpen(machine.index())
                || machine.process().isEmpty()) {
            return new ChangeOutcome.Refused(Refusal.NOT_SENT, endpoint + ": connection refused");
        }
        var mishap = world.nextRequestFault().or(() -> heldUp(machine, deadline));
        if (mishap.isPresent()) {
            world.log("request %s to %s %s", change, machine.name(), mishap.get().describe());
            switch (mishap.get().kind()) {
                case REQUEST_LOST -> {}
                case RESPONSE_LOST ->
                        new MembershipRequest(world, program.name(), machine, change).handle();
                case DELAYED -> {
                    var request = new MembershipRequest(world, program.name(), machine, change);
                    var epoch = world.invariants().membershipEpoch();
                    world.timeline().after(mishap.get().lasting(), () -> request.arriveLate(epoch));
                }
            }
            program.spend(deadline);
            return new ChangeOutcome.Unknown("deadline exceeded");
        }
        if (!machine.process().get().responds()) {
            program.spend(deadline);
            return new ChangeOutcome.Unknown("deadline exceeded");
        }
        var outcome = new MembershipRequest(world, program.name(), machine, change).handle();
        program.spend(outcome instanceof ChangeOutcome.Unknown ? deadline : answer(machine));
        return outcome;
    }

    /// Delays a request on a link that is slower than the deadline, so that it arrives after the
    /// caller has given up.
    private Optional<RequestFault> heldUp(Machine machine, Duration deadline) {
        return tooLate(machine, deadline)
                ? Optional.of(
                        new RequestFault(
                                RequestFault.Kind.DELAYED,
                                Duration.ofNanos(world.network().clientLag(machine.index()))))
                : Optional.empty();
    }

    @Override
    public ClusterVersion clusterVersion(Endpoint endpoint, Duration deadline)
            throws EtcdException {
        program.enter();
        if (answering(world.machineAt(endpoint), deadline, false).isEmpty()) {
            throw new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer");
        }
        return world.versions().cluster();
    }

    @Override
    public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException {
        program.enter();
        var machine = world.machineAt(endpoint);
        DataDir data =
                answering(machine, deadline, true)
                        .orElseThrow(() ->
                                new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer"))
                        .data();
        if (revision > data.revision()) {
            throw new EtcdException(Kind.OUT_OF_RANGE, "required revision is a future revision");
        }
        long at = revision == 0 ? data.revision() : revision;
        int hash = 2 * Long.hashCode(at) + (data.values() == DataDir.Values.RIGHT ? 0 : 1);
        program.spend(answer(machine));
        return new MemberHash(new MemberId(data.memberId()), at, -1, hash);
    }

    @Override
    public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException {
        throw new EtcdException(Kind.UNSUPPORTED, "snapshots are not modeled");
    }

    @Override
    public void maintain(Endpoint endpoint, Maintenance request, Duration deadline)
            throws EtcdException, InterruptedException {
        var machine = world.machineAt(endpoint);
        var served =
                program.effect(
                        "ask %s to %s".formatted(endpoint, request), () -> serve(machine, request));
        program.spend(
                served && request instanceof Maintenance.Defragment
                        ? DEFRAGMENTATION
                        : answer(machine));
        if (!served) {
            throw new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer");
        }
    }

    /// A member is frozen while it is defragmented, even if the caller is killed.
    private boolean serve(Machine machine, Maintenance request) {
        world.invariants().beforeMaintenance(program, machine, request);
        if (!machine.up()
                || !world.network().clientOpen(machine.index())
                || machine.process().filter(Member::responds).isEmpty()) {
            return false;
        }
        switch (request) {
            case Maintenance.Compact _ -> {}
            case Maintenance.DisarmNoSpace(var member) ->
                    world.alarms()
                            .removeIf(alarm ->
                                    alarm.name().equals("NOSPACE")
                                            && alarm.member().equals(member));
            case Maintenance.Defragment() -> {
                machine.freeze();
                world.timeline().after(DEFRAGMENTATION, machine::thaw);
            }
        }
        return true;
    }

    @Override
    public void close() {}
}
