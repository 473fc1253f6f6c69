package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Signs;
import dev.quorate.manager.observe.HostView.Trouble;
import dev.quorate.manager.observe.IdentityConflicts.Look;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Asks every host and every member what it is, side by side, each with its own deadline: a frozen
/// member delays nobody else, and a member that does not answer is a fact.
///
/// It is worth keeping for as long as the specification is the same.
public final class Observer {
    private static final Logger LOG = LoggerFactory.getLogger(Observer.class);

    /// What takes a moment may take seconds on a disk under load. One that hangs costs it once:
    /// until that look comes back there is no other.
    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);

    private final Etcd etcd;
    private final Host hosts;
    private final InstantSource clock;
    private final FanOut sideBySide;
    private final ExpectedFlags expected;

    /// What was found of the same command line before is found of it again.
    private final Map<HostSpec, Compared> compared = new ConcurrentHashMap<>();

    /// etcd's id of the cluster, as the records of its hosts tell it: who else answers where a disk
    /// hangs is not to be taken for its member.
    private volatile Optional<Long> clusterId = Optional.empty();

    private record Compared(String member, List<String> commandLine, List<String> drift) {}

    /// @param expected what members should be told
    public Observer(
            Etcd etcd, Host hosts, InstantSource clock, FanOut sideBySide, ExpectedFlags expected) {
        this.etcd = etcd;
        this.hosts = hosts;
        this.clock = clock;
        this.sideBySide = sideBySide;
        this.expected = expected;
    }

    /// @param deadline for each call to a member; the whole observation takes at most three of them
    ///   while the members agree on who leads, and what a host's disk takes to tell
    public ClusterView observe(ClusterSpec spec, ExpectedOwner owner, Duration deadline)
            throws InterruptedException {
        var seen = sideBySide.ask(spec.hosts(), host -> look(host, owner, deadline));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        var allRead = seen.stream().allMatch(look -> look.at().reachable());
        var looks = seen.stream().map(look -> look.with(toldApart(look.at(), allRead))).toList();
        var membership = membership(looks.stream().map(Look::at).toList(), deadline);
        return new ClusterView(
                clock.instant(), membership, new IdentityConflicts(looks, membership).resolved());
    }

    /// On a host without a record of ours, as on a spare one, the records of the others tell whose
    /// etcd answers. Where they are out of reach nobody can.
    ///
    /// @param allRead whether there can be no record but those that were read
    private HostView toldApart(HostView at, boolean allRead) {
        var ours = clusterId;
        if (at.answered().isEmpty()) {
            return at;
        }
        var cluster = at.answered().get().clusterId();
        if (ours.isPresent()) {
            return ours.get() == cluster
                    ? at
                    : at.answering(new ForeignCluster(cluster, ours.get()));
        }
        return allRead || at.identity().filter(DataOwner::ours).isPresent()
                ? at
                : at.answering(
                        new NoResponse(
                                "nobody can tell whose etcd answers while a host is out of reach"));
    }

    private Look look(HostSpec host, ExpectedOwner owner, Duration deadline) {
        try {
            return inspect(host, owner, deadline);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return new Look(
                    notSeen(host, Data.NONE, Optional.empty(), new NoResponse("interrupted")));
        }
    }

    private Look inspect(HostSpec host, ExpectedOwner owner, Duration deadline)
            throws InterruptedException {
        try {
            var facts = hosts.inspect(host, INSPECTION_MAX);
            if (facts.isEmpty()) {
                return new Look(
                        notSeen(
                                host,
                                Data.UNREADABLE,
                                Optional.empty(),
                                askUnseen(host, deadline)));
            }
            var expected = facts.get().identity().flatMap(IdentityRecord::clusterId);
            facts.get()
                    .identity()
                    .filter(record -> record.clusterUid().equals(owner.clusterUid()))
                    .flatMap(IdentityRecord::clusterId)
                    .ifPresent(id -> clusterId = Optional.of(id));
            return new Look(
                    view(host, owner, facts.get(), ask(host, expected, deadline)),
                    writerUnlikeRecord(owner, facts.get()));
        } catch (ConnectException unreachable) {
            var why = String.valueOf(unreachable.getMessage());
            return new Look(notSeen(host, Data.NONE, Optional.of(why), askUnseen(host, deadline)));
        } catch (IOException unreadable) {
            var why = told(host, unreadable);
            return new Look(
                    notSeen(host, Data.UNREADABLE, Optional.of(why), askUnseen(host, deadline)));
        }
    }

    private Optional<MemberId> writerUnlikeRecord(ExpectedOwner owner, HostFacts facts) {
        var record = facts.identity().filter(who -> who.clusterUid().equals(owner.clusterUid()));
        var cluster = record.flatMap(IdentityRecord::clusterId).or(() -> clusterId);
        return record.flatMap(IdentityRecord::memberId)
                .flatMap(id ->
                        facts.writer()
                                .filter(writer -> cluster.equals(Optional.of(writer.clusterId())))
                                .map(HostFacts.Writer::member)
                                .filter(writer -> !writer.equals(id)));
    }

    private static HostView notSeen(
            HostSpec host, Data data, Optional<String> why, ProbeResult answer) {
        return new HostView(
                host,
                false,
                Optional.empty(),
                Optional.empty(),
                data,
                why.map(text -> new Trouble(false, false, text)),
                answer);
    }

    /// What cannot be read, and why: some exceptions say it by their class or leave out the path.
    private static String told(HostSpec host, IOException unreadable) {
        return switch (unreadable) {
            case AccessDeniedException denied -> denied.getFile() + " may not be read by this user";
            case FileSystemException file -> String.valueOf(file.getMessage());
            default -> "%s: %s".formatted(host.dataDir(), unreadable.getMessage());
        };
    }

    /// A member may serve all the same: a slow disk, or files that are not for us to read, are no
    /// reason to miss it.
    private ProbeResult askUnseen(HostSpec host, Duration deadline) throws InterruptedException {
        var expected = clusterId;
        return expected.isPresent()
                ? ask(host, expected, deadline)
                : new NoResponse(
                        "its host cannot be looked at, so nobody can tell whose member is there");
    }

    private ProbeResult ask(HostSpec host, Optional<Long> expected, Duration deadline)
            throws InterruptedException {
        var probe = etcd.probe(endpoint(host), deadline);
        if (probe.status().isEmpty()) {
            return new NoResponse(probe.problem());
        }
        var status = probe.status().get();
        if (expected.isPresent() && expected.get() != status.clusterId()) {
            return new ForeignCluster(status.clusterId(), expected.get());
        }
        return answered(probe, status);
    }

    private static Answered answered(EndpointProbe probe, EndpointProbe.Status status) {
        return new Answered(
                status.member(),
                status.clusterId(),
                status.leader(),
                status.learner(),
                status.raftTerm(),
                status.raftIndex(),
                status.appliedIndex(),
                status.revision(),
                status.version(),
                status.storageVersion(),
                status.dbSize(),
                status.dbSizeInUse(),
                probe.linearizable(),
                probe.serializable(),
                probe.alarms(),
                status.errors());
    }

    private HostView view(HostSpec host, ExpectedOwner owner, HostFacts facts, ProbeResult answer) {
        var identity = identity(owner, facts.record());
        return new HostView(
                host,
                true,
                identity,
                runningSince(facts),
                data(facts.data()),
                trouble(facts),
                answer,
                new Signs(
                        facts.logEnd(),
                        facts.otherVolume(),
                        identity.filter(DataOwner::ours)
                                .map(who -> drift(host, who, facts))
                                .orElse(List.of()),
                        facts.failure().cause() == MemberFailure.Cause.DISK_FULL
                                        && facts.freeBytes() >= 0
                                ? OptionalLong.of(facts.freeBytes())
                                : OptionalLong.empty(),
                        facts.readOnly()));
    }

    private List<String> drift(HostSpec host, DataOwner identity, HostFacts facts) {
        if (!(facts.process() instanceof MemberProcess.Running running)) {
            return List.of();
        }
        var runs = running.commandLine();
        var known = compared.get(host);
        if (known != null
                && known.member().equals(identity.member())
                && known.commandLine().equals(runs)) {
            return known.drift();
        }
        var drift = Drift.between(runs, expected.of(host, identity.member()));
        compared.put(host, new Compared(identity.member(), runs, drift));
        return drift;
    }

    /// What ended a member that does not run; being stopped or killed is no trouble of its own. One
    /// that has not begun yet has ended of nothing: what the log tells is its predecessor's.
    private static Optional<Trouble> trouble(HostFacts facts) {
        var failure = facts.failure();
        var begun =
                facts.identity()
                        .map(who ->
                                switch (who.state()) {
                                    case PERMITTED, PLACED -> false;
                                    case STARTED, JOINED -> true;
                                })
                        .orElse(true);
        if (!begun && failure.cause() != MemberFailure.Cause.REFUSED) {
            return Optional.empty();
        }
        return switch (failure.cause()) {
            case NONE -> Optional.empty();
            case CORRUPT -> Optional.of(new Trouble(true, false, text(failure)));
            // etcd reads flags and files and listens before it opens its data
            // (server/embed/etcd.go, StartEtcd).
            case PORT_TAKEN, TLS_FILES, CONFIG ->
                    Optional.of(new Trouble(false, true, text(failure)));
            case REMOVED,
                    DISK_FULL,
                    PERMISSION,
                    CLUSTER_MISMATCH,
                    PEERS_UNREACHABLE,
                    REFUSED,
                    UNKNOWN ->
                    Optional.of(new Trouble(false, false, text(failure)));
        };
    }

    private static String text(MemberFailure failure) {
        return failure.cause().name().toLowerCase(Locale.ROOT).replace('_', ' ')
                + ": "
                + failure.evidence();
    }

    private static Optional<Instant> runningSince(HostFacts facts) {
        return switch (facts.process()) {
            case MemberProcess.None _ -> Optional.empty();
            case MemberProcess.Running running -> Optional.of(running.startedAt());
        };
    }

    private static Data data(HostFacts.Data data) {
        return switch (data) {
            case NONE -> Data.NONE;
            case PRESENT -> Data.PRESENT;
            case PARTIAL -> Data.PARTIAL;
            case UNREADABLE -> Data.UNREADABLE;
        };
    }

    private static Optional<DataOwner> identity(ExpectedOwner owner, MemberRecord record) {
        return switch (record) {
            case MemberRecord.Absent _ -> Optional.empty();
            case MemberRecord.Present(var found) -> Optional.of(identity(owner, found));
            case MemberRecord.Damaged(var problem) ->
                    Optional.of(DataOwner.foreign("a record that cannot be read: " + problem));
            case MemberRecord.Newer(var format) ->
                    Optional.of(
                            DataOwner.foreign(
                                    "a record of a newer Quorate (format %d)".formatted(format)));
        };
    }

    private static DataOwner identity(ExpectedOwner owner, IdentityRecord found) {
        var ours =
                found.managerUid().equals(owner.managerUid())
                        && found.clusterUid().equals(owner.clusterUid());
        return new DataOwner(
                ours,
                "member "
                        + found.member()
                        + " of cluster "
                        + found.cluster()
                        + (found.managerUid().equals(owner.managerUid())
                                ? ""
                                : ", which another manager owns"),
                found.incarnation(),
                found.member(),
                found.memberId(),
                switch (found.state()) {
                    case PERMITTED -> Stage.PERMITTED;
                    case PLACED -> Stage.PLACED;
                    case STARTED -> Stage.STARTED;
                    case JOINED -> Stage.JOINED;
                });
    }

    /// From a member that reads through the quorum if there is one; else from any, unconfirmed.
    private Optional<Membership> membership(List<HostView> seen, Duration deadline)
            throws InterruptedException {
        var askable =
                seen.stream()
                        .filter(at -> at.answered().map(said -> !said.learner()).orElse(false))
                        .sorted(
                                Comparator.comparing(at ->
                                        at.answered()
                                                .map(said -> !said.linearizable())
                                                .orElse(true)))
                        .toList();
        for (var at : askable) {
            var confirmed = at.answered().map(Answered::linearizable).orElse(false);
            try {
                var list = etcd.members(endpoint(at.host()), confirmed, deadline);
                return Optional.of(
                        membership(list, confirmed ? split(at, list, askable, deadline) : ""));
            } catch (EtcdException silent) {
                LOG.debug("no member list from {}", at.host().name(), silent);
            }
        }
        return Optional.empty();
    }

    /// Whether another member reads through a quorum that this one knows nothing of, as when
    /// somebody has forced a new cluster on a member's data while the others went on. Both have the
    /// same ids and certificates; what tells them apart is whom they follow, and then their lists.
    ///
    /// @param list what `first` told
    private String split(HostView first, MemberList list, List<HostView> askable, Duration deadline)
            throws InterruptedException {
        for (var at : askable) {
            var said = at.answered().orElseThrow();
            if (!said.linearizable()
                    || said.leader().equals(first.answered().flatMap(Answered::leader))) {
                continue;
            }
            try {
                var other = etcd.members(endpoint(at.host()), true, deadline);
                // A change between the two questions is no contradiction.
                if (!ids(other).equals(ids(list))
                        && !ids(etcd.members(endpoint(first.host()), true, deadline))
                                .equals(ids(other))) {
                    return "%s, and %s".formatted(told(first, list), told(at, other));
                }
            } catch (EtcdException silent) {
                LOG.debug("no member list from {}", at.host().name(), silent);
            }
        }
        return "";
    }

    private static Set<MemberId> ids(MemberList list) {
        return list.members().stream().map(EtcdMember::id).collect(Collectors.toSet());
    }

    private static String told(HostView at, MemberList list) {
        return "%s says that the members are %s"
                .formatted(
                        at.identity().map(DataOwner::member).orElse(at.host().name()),
                        list.members().stream()
                                .map(member -> member(member).label())
                                .collect(Collectors.joining(", ")));
    }

    private static Membership membership(MemberList list, String split) {
        return new Membership(
                list.clusterId(),
                list.raftTerm(),
                list.confirmed(),
                list.members().stream().map(Observer::member).toList(),
                split);
    }

    private static Member member(EtcdMember member) {
        return new Member(
                member.id(),
                member.name(),
                member.peerUrls(),
                member.clientUrls(),
                member.learner());
    }

    public static Endpoint endpoint(HostSpec host) {
        return new Endpoint(host.address(), host.clientPort());
    }
}
