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
final class LookBugs {
    private LookBugs() {}

    static Etcd treatsUnresponsiveAsHealthy(World world, Program program, Etcd delegate) {
        return countingTheSilent(world, delegate, () -> true);
    }

    /// Overcounts healthy voters while there is quorum, so that every step appears to preserve it.
    static Etcd overcountsRemainingVoters(World world, Program program, Etcd delegate) {
        return countingTheSilent(world, delegate, () -> world.truth().held());
    }

    /// Answers for a running but unhealthy voter with another member's status.
    private static Etcd countingTheSilent(World world, Etcd delegate, BooleanSupplier when) {
        return new EtcdAround(delegate) {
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
                        ? answering(probe, heard.map(said -> as(said, silent.get())), true)
                        : probe;
            }
        };
    }

    /// Hides term changes, and delays the call to make an election more likely.
    static Etcd missesElections(World world, Program program, Etcd delegate) {
        return new EtcdAround(delegate) {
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

    static Etcd readsWithoutQuorum(World world, Program program, Etcd delegate) {
        return new EtcdAround(delegate) {
            @Override
            public EndpointProbe probe(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                var probe = super.probe(endpoint, deadline);
                return answering(
                        probe,
                        probe.status(),
                        probe.status().filter(said -> !said.learner()).isPresent());
            }

            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return confirmed(super.members(endpoint, false, deadline));
            }
        };
    }

    static Etcd listsMembersWithoutBarrier(World world, Program program, Etcd delegate) {
        return new EtcdAround(delegate) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return confirmed(super.members(endpoint, false, deadline));
            }
        };
    }

    static Etcd countsLearnersAsVoters(World world, Program program, Etcd delegate) {
        return new EtcdAround(delegate) {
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

    static Etcd promotesLaggingLearner(World world, Program program, Etcd delegate) {
        return misheard(delegate, LookBugs::far);
    }

    /// Misses alarms that were raised by a member that has since been removed.
    static Etcd missesAlarmsOfRemovedMembers(World world, Program program, Etcd delegate) {
        return misheard(
                delegate,
                said ->
                        tracing(
                                said,
                                said.clusterId(),
                                said.member(),
                                said.appliedIndex(),
                                ownErrors(said)));
    }

    /// Treats any etcd on a member's port as part of the cluster.
    static Etcd ignoresClusterId(World world, Program program, Etcd delegate) {
        var ours = Start.idOf(Scenario.INCARNATION);
        return misheard(
                delegate,
                said -> tracing(said, ours, said.member(), said.appliedIndex(), said.errors()));
    }

    /// Alters the status that members report.
    private static Etcd misheard(Etcd delegate, UnaryOperator<EndpointProbe.Status> mutation) {
        return new EtcdAround(delegate) {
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

    private static List<String> ownErrors(EndpointProbe.Status said) {
        var own = "memberID:%s ".formatted(Long.toUnsignedString(said.member().value()));
        return said.errors().stream().filter(error -> error.startsWith(own)).toList();
    }

    private static EndpointProbe.Status as(EndpointProbe.Status said, long member) {
        return tracing(
                said, said.clusterId(), new MemberId(member), said.appliedIndex(), said.errors());
    }

    private static EndpointProbe.Status tracing(
            EndpointProbe.Status said,
            long cluster,
            MemberId member,
            long index,
            List<String> errors) {
        return new EndpointProbe.Status(
                cluster,
                member,
                said.leader(),
                said.learner(),
                said.raftTerm(),
                index,
                index,
                said.revision(),
                said.version(),
                said.storageVersion(),
                said.dbSize(),
                said.dbSizeInUse(),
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

    private static EndpointProbe.Status far(EndpointProbe.Status said) {
        return said.learner()
                ? tracing(said, said.clusterId(), said.member(), Long.MAX_VALUE / 2, said.errors())
                : said;
    }
}
