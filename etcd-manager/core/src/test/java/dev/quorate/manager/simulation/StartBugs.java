package dev.quorate.manager.simulation;

import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.function.UnaryOperator;

/// Planted bugs in member starts and member records.
final class StartBugs {
    private StartBugs() {}

    static Host keepsClusterStateNew(World world, SimulatedProcess program, Host delegate) {
        return starting(
                delegate,
                order -> {
                    var arguments = new ArrayList<>(order.arguments());
                    arguments.replaceAll(argument ->
                            argument.startsWith("--initial-cluster-state=")
                                    ? "--initial-cluster-state=new"
                                    : argument);
                    return new Host.LaunchSpec(
                            order.version(),
                            order.binary(),
                            order.binarySha256(),
                            arguments,
                            order.memberRecord());
                });
    }

    static Host restartsWipedMember(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                return withData(super.inspect(host));
            }

            @Override
            public void start(HostSpec host, LaunchSpec order)
                    throws IOException, InterruptedException {
                var machine = world.machine(host);
                if (machine.process().isEmpty()
                        && machine.data().isEmpty()
                        && machine.record().isPresent()) {
                    machine.write(permitted(machine.record().get()));
                }
                super.start(host, joining(world, order));
            }
        };
    }

    static Host skipsStartGuard(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                return withData(super.inspect(host));
            }

            @Override
            public void start(HostSpec host, LaunchSpec order) throws IOException {
                program.enter();
                var machine = world.machine(host);
                if (machine.up() && machine.process().isEmpty()) {
                    var start = EtcdStartup.of(world, machine, joining(world, order).arguments());
                    world.invariants().beforeGuardedStart(machine, start);
                    start.run();
                }
            }
        };
    }

    /// Starts a member on an old copy of its data, losing the writes it has acknowledged since.
    static Host startsOnStaleData(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var facts = super.inspect(host);
                var machine = world.machine(host);
                if (machine.copy().isEmpty()) {
                    machine.copyData();
                }
                return facts;
            }

            @Override
            public void start(HostSpec host, LaunchSpec order)
                    throws IOException, InterruptedException {
                var machine = world.machine(host);
                if (machine.process().isEmpty() && machine.data().isPresent()) {
                    machine.copy().ifPresent(machine::place);
                }
                super.start(host, order);
            }
        };
    }

    private static HostFacts withData(HostFacts facts) {
        return facts.data() == HostFacts.Data.NONE
                        && facts.memberRecord()
                                .filter(who -> who.state() == MemberRecord.State.JOINED)
                                .isPresent()
                ? new HostFacts(
                        facts.record(),
                        facts.process(),
                        HostFacts.Data.PRESENT,
                        facts.freeBytes(),
                        facts.logTail(),
                        facts.failure(),
                        facts.logEnd(),
                        facts.writer(),
                        facts.otherVolume(),
                        facts.readOnly())
                : facts;
    }

    private static MemberRecord permitted(MemberRecord record) {
        return new MemberRecord(
                record.managerUid(),
                record.cluster(),
                record.clusterUid(),
                record.incarnation(),
                record.member(),
                record.memberId(),
                record.clusterId(),
                MemberRecord.State.PERMITTED,
                record.writtenAt());
    }

    private static Host.LaunchSpec joining(World world, Host.LaunchSpec order) {
        if (world.config().peers().isEmpty()
                || order.arguments().stream()
                        .anyMatch(flag -> flag.startsWith("--initial-cluster="))) {
            return order;
        }
        var arguments = new ArrayList<>(order.arguments());
        arguments.add(
                "--initial-cluster="
                        + String.join(
                                ",",
                                world.config().peers().stream()
                                        .map(peer -> peer.name() + "=" + peer.peerUrl())
                                        .toList()));
        return new Host.LaunchSpec(
                order.version(),
                order.binary(),
                order.binarySha256(),
                arguments,
                order.memberRecord());
    }

    private static Host starting(Host delegate, UnaryOperator<Host.LaunchSpec> mutation) {
        return new ForwardingHost(delegate) {
            @Override
            public void start(HostSpec host, LaunchSpec order)
                    throws IOException, InterruptedException {
                super.start(host, mutation.apply(order));
            }
        };
    }
}
