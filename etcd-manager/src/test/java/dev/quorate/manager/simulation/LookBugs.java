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

/// Bugs of how etcd is asked what it is.
final class LookBugs {
    private LookBugs() {}

    static Etcd takesTheSilentForHealthy(World world, Program program, Etcd sound) {
        return countingTheSilent(world, sound, () -> true);
    }

    /// Where there is a quorum, whom a step takes away is made up for: there is one after it too.
    static Etcd ignoresTheVictim(World world, Program program, Etcd sound) {
        return countingTheSilent(world, sound, () -> world.truth().held());
    }

    /// Who runs and does not serve says what another has said.
    private static Etcd countingTheSilent(World world, Etcd sound, BooleanSupplier when) {
        return new EtcdAround(sound) {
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

    /// The longer it takes, the more often there is one.
    static Etcd missesElections(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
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

    static Etcd readsWithoutTheQuorum(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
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

    static Etcd listsWithoutABarrier(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
            @Override
            public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                    throws EtcdException, InterruptedException {
                return confirmed(super.members(endpoint, false, deadline));
            }
        };
    }

    static Etcd countsLearnersAsVoters(World world, Program program, Etcd sound) {
        return new EtcdAround(sound) {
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

    static Etcd promotesWhoIsBehind(World world, Program program, Etcd sound) {
        return misheard(sound, LookBugs::far);
    }

    /// An alarm whose member was removed is nobody's own.
    static Etcd seesNoAlarmButAMembersOwn(World world, Program program, Etcd sound) {
        return misheard(
                sound,
                said ->
                        telling(
                                said,
                                said.clusterId(),
                                said.member(),
                                said.appliedIndex(),
                                ownErrors(said)));
    }

    /// Whoever has a member's port is taken for one.
    static Etcd hearsNoClusterId(World world, Program program, Etcd sound) {
        var ours = Start.idOf(Scenario.INCARNATION);
        return misheard(
                sound,
                said -> telling(said, ours, said.member(), said.appliedIndex(), said.errors()));
    }

    /// Whose members say something else of themselves.
    private static Etcd misheard(Etcd sound, UnaryOperator<EndpointProbe.Status> wrongly) {
        return new EtcdAround(sound) {
            @Override
            public EndpointProbe probe(Endpoint endpoint, Duration deadline)
                    throws InterruptedException {
                var probe = super.probe(endpoint, deadline);
                return answering(probe, probe.status().map(wrongly), probe.linearizable());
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
        return telling(
                said, said.clusterId(), new MemberId(member), said.appliedIndex(), said.errors());
    }

    private static EndpointProbe.Status telling(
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

    private static MemberList listing(MemberList list, UnaryOperator<EtcdMember> wrongly) {
        return new MemberList(
                list.clusterId(),
                list.answeredBy(),
                list.raftTerm(),
                list.confirmed(),
                list.members().stream().map(wrongly).toList());
    }

    private static EndpointProbe.Status far(EndpointProbe.Status said) {
        return said.learner()
                ? telling(said, said.clusterId(), said.member(), Long.MAX_VALUE / 2, said.errors())
                : said;
    }
}
