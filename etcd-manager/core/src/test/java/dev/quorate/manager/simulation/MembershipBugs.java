package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;

/// Planted bugs in membership changes.
final class MembershipBugs {
    private MembershipBugs() {}

    static Etcd addsVotersDirectly(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                if (!(change instanceof MembershipChange.AddLearner add)) {
                    return super.change(endpoint, change, deadline);
                }
                program.enter();
                var machine = world.machineAt(endpoint);
                return machine.process()
                        .map(asked ->
                                new MembershipRequest(world, program.name(), machine, change)
                                        .add(asked, add.peerUrl(), false))
                        .orElse(new ChangeOutcome.Unknown("connection refused"));
            }
        };
    }

    static Etcd removesTwoAtOnce(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                var outcome = super.change(endpoint, change, deadline);
                if (change instanceof MembershipChange.Remove
                        && outcome instanceof ChangeOutcome.Done) {
                    var silent =
                            world.config().voters().stream()
                                    .filter(voter ->
                                            !world.quorumState().serving().contains(voter.id()))
                                    .findFirst();
                    if (silent.isPresent() && confirmed(endpoint, deadline)) {
                        var _ =
                                super.change(
                                        endpoint,
                                        new MembershipChange.Remove(
                                                new MemberId(silent.get().id())),
                                        deadline);
                    }
                }
                return outcome;
            }

            private boolean confirmed(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                try {
                    return members(endpoint, true, deadline).confirmed();
                } catch (EtcdException silent) {
                    return false;
                }
            }
        };
    }

    static Etcd retriesAfterLostResponse(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public ChangeOutcome change(
                    Endpoint endpoint, MembershipChange change, Duration deadline)
                    throws InterruptedException {
                var outcome = super.change(endpoint, change, deadline);
                return outcome instanceof ChangeOutcome.Unknown
                        ? super.change(endpoint, change, deadline)
                        : outcome;
            }
        };
    }
}
