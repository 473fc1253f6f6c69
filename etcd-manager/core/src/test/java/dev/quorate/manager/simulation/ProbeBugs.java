package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/// Planted bugs in probing etcd.
final class ProbeBugs {
    private ProbeBugs() {}

    static Etcd treatsUnresponsiveAsHealthy(World world, SimulatedProcess program, Etcd delegate) {
        return countingUnresponsive(world, delegate, () -> true);
    }

    /// Overcounts healthy voters while there is quorum, so that every step appears to preserve it.
    static Etcd overcountsRemainingVoters(World world, SimulatedProcess program, Etcd delegate) {
        return countingUnresponsive(world, delegate, () -> world.quorumState().hasQuorum());
    }

    /// Answers for a running but unhealthy voter with another member's status.
    private static Etcd countingUnresponsive(World world, Etcd delegate, BooleanSupplier when) {
        return new ForwardingEtcd(delegate) {
            private Optional<EndpointProbe.Status> heard = Optional.empty();

            @Override
            public EndpointProbe probe(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                var probe = super.probe(endpoint, deadline);
                if (probe.linearizable()) {
                    heard = probe.status();
                    return probe;
                }
                var silent =
                        world.machineAt(endpoint)
                                .process()
                                .map(Member::id)
                                .filter(world.config()::votes);
                return silent.isPresent() && heard.isPresent() && when.getAsBoolean()
                        ? answering(probe, heard.map(reported -> as(reported, silent.get())), true)
                        : probe;
            }
        };
    }

    /// Hides term changes, and delays the call to make an election more likely.
    static Etcd missesElections(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                program.spend(Duration.ofSeconds(8));
                var list = super.members(endpoint, barrier, deadline);
                return new MemberList(
                        list.clusterId(), list.answeredBy(), 1, list.confirmed(), list.members());
            }
        };
    }

    static Etcd readsWithoutQuorum(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public EndpointProbe probe(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                var probe = super.probe(endpoint, deadline);
                return answering(
                        probe,
                        probe.status(),
                        probe.status().filter(reported -> !reported.learner()).isPresent());
            }

            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return confirmed(super.members(endpoint, false, deadline));
            }
        };
    }

    static Etcd listsMembersWithoutBarrier(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return confirmed(super.members(endpoint, false, deadline));
            }
        };
    }

    static Etcd countsLearnersAsVoters(World world, SimulatedProcess program, Etcd delegate) {
        return new ForwardingEtcd(delegate) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return listing(
                        super.members(endpoint, barrier, deadline),
                        member ->
                                new EtcdMember(
                                        member.id(),
                                        member.name(),
                                        member.peerUrls(),
                                        member.clientUrls(),
                                        false));
            }
        };
    }

    static Etcd promotesLaggingLearner(World world, SimulatedProcess program, Etcd delegate) {
        return withAlteredStatus(delegate, ProbeBugs::far);
    }

    /// Misses alarms that were raised by a member that has since been removed.
    static Etcd missesAlarmsOfRemovedMembers(World world, SimulatedProcess program, Etcd delegate) {
        return withAlteredStatus(
                delegate,
                reported ->
                        tracing(
                                reported,
                                reported.clusterId(),
                                reported.member(),
                                reported.appliedIndex(),
                                ownErrors(reported)));
    }

    /// Treats any etcd on a member's port as part of the cluster.
    static Etcd ignoresClusterId(World world, SimulatedProcess program, Etcd delegate) {
        var ours = EtcdStartup.idOf(Scenario.INCARNATION.text());
        return withAlteredStatus(
                delegate,
                reported ->
                        tracing(
                                reported,
                                ours,
                                reported.member(),
                                reported.appliedIndex(),
                                reported.errors()));
    }

    /// Alters the status that members report.
    private static Etcd withAlteredStatus(
            Etcd delegate, UnaryOperator<EndpointProbe.Status> mutation) {
        return new ForwardingEtcd(delegate) {
            @Override
            public EndpointProbe probe(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                var probe = super.probe(endpoint, deadline);
                return answering(probe, probe.status().map(mutation), probe.linearizable());
            }
        };
    }

    private static EndpointProbe answering(
            EndpointProbe probe, Optional<EndpointProbe.Status> status, boolean linearizable) {
        return new EndpointProbe(
                status, linearizable, probe.serializable(), probe.alarms(), probe.problem());
    }

    private static List<String> ownErrors(EndpointProbe.Status reported) {
        var own = "memberID:%s ".formatted(Long.toUnsignedString(reported.member().value()));
        return reported.errors().stream().filter(error -> error.startsWith(own)).toList();
    }

    private static EndpointProbe.Status as(EndpointProbe.Status reported, long member) {
        return tracing(
                reported,
                reported.clusterId(),
                new MemberId(member),
                reported.appliedIndex(),
                reported.errors());
    }

    private static EndpointProbe.Status tracing(
            EndpointProbe.Status reported,
            long cluster,
            MemberId member,
            long index,
            List<String> errors) {
        return new EndpointProbe.Status(
                cluster,
                member,
                reported.leader(),
                reported.learner(),
                reported.raftTerm(),
                index,
                index,
                reported.revision(),
                reported.version(),
                reported.storageVersion(),
                reported.dbSize(),
                reported.dbSizeInUse(),
                errors);
    }

    private static MemberList confirmed(MemberList list) {
        return new MemberList(
                list.clusterId(), list.answeredBy(), list.raftTerm(), true, list.members());
    }

    private static MemberList listing(MemberList list, UnaryOperator<EtcdMember> mutation) {
        return new MemberList(
                list.clusterId(),
                list.answeredBy(),
                list.raftTerm(),
                list.confirmed(),
                list.members().stream().map(mutation).toList());
    }

    private static EndpointProbe.Status far(EndpointProbe.Status reported) {
        return reported.learner()
                ? tracing(
                        reported,
                        reported.clusterId(),
                        reported.member(),
                        Long.MAX_VALUE / 2,
                        reported.errors())
                : reported;
    }
}
