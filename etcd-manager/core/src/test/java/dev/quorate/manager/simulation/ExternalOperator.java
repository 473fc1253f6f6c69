package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// An operator who changes the membership with `etcdctl`, outside Quorate.
record ExternalOperator(World world) {
    void adds(int number) {
        serving()
                .ifPresent(member ->
                        ask(
                                member,
                                new MembershipChange.AddLearner(
                                        "https://127.0.0.1:" + (30_000 + number))));
    }

    void removes(MemberId victim) {
        serving()
                .filter(member -> member.id() != victim.value())
                .ifPresent(member -> ask(member, new MembershipChange.Remove(victim)));
    }

    /// Removes a member, empties its directory, and starts a new member there.
    ///
    /// @param pause the delay between removal and addition
    void replaces(Machine machine, Duration pause) {
        var victim = machine.process().map(Member::id);
        var through = serving().filter(member -> member.machine() != machine);
        if (victim.isEmpty() || through.isEmpty()) {
            return;
        }
        var removal = new MembershipChange.Remove(new MemberId(victim.get()));
        if (ask(through.get(), removal) instanceof ChangeOutcome.Done) {
            machine.wipe(false);
            if (pause.isZero()) {
                puts(machine, "by-hand");
            } else {
                var name = machine.record().map(MemberRecord::member).orElse(machine.name());
                world.timeline().after(pause, () -> puts(machine, name));
            }
        }
    }

    /// Adds a member and starts it if all peers know it. A peer that does not would give it the
    /// previous member's ID.
    private void puts(Machine machine, String name) {
        var through = serving();
        if (through.isEmpty() || !machine.up() || machine.data().isPresent()) {
            return;
        }
        var url = machine.spec().peerUrl();
        var addition = request(through.get(), new MembershipChange.AddLearner(url));
        if (addition.add(through.get(), url, false) instanceof ChangeOutcome.Done(var id)
                && knownToAll(id.value())) {
            start(machine, name);
        }
    }

    private void start(Machine machine, String name) {
        var peers =
                world.config().peers().stream()
                        .map(peer -> "%s=%s".formatted(peer.name(), peer.peerUrl()))
                        .collect(Collectors.joining(","));
        EtcdStartup.of(
                        world,
                        machine,
                        List.of(
                                "--name=" + name,
                                "--initial-cluster=" + peers,
                                "--initial-cluster-state=existing"))
                .run();
    }

    private boolean knownToAll(long id) {
        return world.raft().members().stream()
                .allMatch(member -> member.advertisedMembers().peer(id).isPresent());
    }

    private ChangeOutcome ask(Member through, MembershipChange change) {
        return request(through, change).handle();
    }

    private MembershipRequest request(Member through, MembershipChange change) {
        return new MembershipRequest(world, "external", through.machine(), change);
    }

    private Optional<Member> serving() {
        world.raft().settle();
        return world.raft().members().stream().filter(world.raft()::serves).findFirst();
    }
}
