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
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.IdentityConflicts.Inspection;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.ClusterVersion;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Inspects all hosts and probes all members concurrently. Each probe has its own deadline, so a
/// frozen member does not delay the others. A missing response is a result, not an error.
///
/// An observer caches results and should be reused while the spec is unchanged.
public final class Observer {
    private static final Logger LOG = LoggerFactory.getLogger(Observer.class);

    /// Generous, because a loaded disk can take seconds. A hung disk costs this timeout only once,
    /// since no new inspection starts until the previous one returns.
    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);

    /// How long another server has to report on a silent one.
    private static final Duration WITNESS_DEADLINE = Duration.ofSeconds(10);

    /// How long its report stands while it cannot be asked again. Otherwise one slow SSH call would
    /// restart the grace period.
    private static final Duration WITNESS_AGE_MAX = Duration.ofSeconds(30);

    private final Probes etcd;
    private final Host hosts;
    private final InstantSource clock;
    private final FanOut fanOut;
    private final ExpectedFlags expected;

    /// Caches the drift of each host's command line.
    private final Map<HostSpec, Compared> compared = new ConcurrentHashMap<>();

    /// etcd's cluster ID according to the identity records. It prevents mistaking a foreign etcd
    /// for the member of a host whose disk hangs.
    private volatile Optional<Long> clusterId = Optional.empty();

    /// The incarnation when [#clusterId] was found. A restore changes both.
    private volatile String incarnation = "";

    private final Supplier<Optional<Long>> recordedClusterId;
    private final ServerInspections inspections = new ServerInspections();

    /// The unreachable servers that had no member in the last observation. Probing them would only
    /// cost a timeout.
    private volatile Set<HostSpec> deadSpares = Set.of();

    /// When each witness last failed to reach each silent server.
    private final Map<List<HostSpec>, Instant> confirmed = new ConcurrentHashMap<>();

    /// The purpose of an observation, which decides how servers are inspected.
    public enum Purpose {
        /// Deciding on a change. Every server is inspected, and has ample time to respond.
        CHANGE,

        /// The daemon's periodic check. A recent inspection is reused while etcd responds as
        /// before.
        MONITOR,

        /// Reporting to an operator. A server has no more time than both probes of its member, and
        /// silence is not confirmed from other servers.
        STATUS
    }

    private record Compared(String member, List<String> commandLine, List<String> drift) {}

    public Observer(
            Etcd etcd, Host hosts, InstantSource clock, FanOut fanOut, ExpectedFlags expected) {
        this(new Probes(etcd, Duration.ZERO), hosts, clock, fanOut, expected, Optional::empty);
    }

    /// @param recordedClusterId provides etcd's cluster ID if no identity record can be read
    public Observer(
            Probes etcd,
            Host hosts,
            InstantSource clock,
            FanOut fanOut,
            ExpectedFlags expected,
            Supplier<Optional<Long>> recordedClusterId) {
        this.recordedClusterId = recordedClusterId;
        this.etcd = etcd;
        this.hosts = hosts;
        this.clock = clock;
        this.fanOut = fanOut;
        this.expected = expected;
    }

    /// @param deadline the timeout for each call to a member. While the members agree on the
    ///   leader, an observation makes at most three calls in sequence, plus the disk inspection.
    public ClusterView observe(ClusterSpec spec, ExpectedOwner owner, Duration deadline)
            throws InterruptedException {
        return observe(spec, owner, deadline, Purpose.CHANGE);
    }

    /// Makes the next observation inspect every server, because another process has changed
    /// something.
    public void expireInspections() {
        inspections.expire(Optional.empty());
    }

    public ClusterView observe(
            ClusterSpec spec, ExpectedOwner owner, Duration deadline, Purpose purpose)
            throws InterruptedException {
        if (!incarnation.equals(owner.incarnation())) {
            incarnation = owner.incarnation();
            clusterId = Optional.empty();
        }
        var seen = fanOut.map(spec.hosts(), host -> observeHost(host, owner, deadline, purpose));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (clusterId.isEmpty()
                && seen.stream().anyMatch(at -> !at.host().reachable() || !at.host().owned())) {
            clusterId = recordedClusterId.get();
        }
        var looks = seen.stream().map(at -> at.with(checkClusterId(at.host()))).toList();
        var membership = membership(looks.stream().map(Inspection::host).toList(), deadline);
        var resolved = new IdentityConflicts(looks, membership).resolved();
        var peerUrls =
                membership.stream()
                        .flatMap(list -> list.members().stream())
                        .flatMap(member -> member.peerUrls().stream())
                        .toList();
        deadSpares =
                resolved.stream()
                        .filter(at ->
                                membership.isPresent()
                                        && !at.reachable()
                                        && !peerUrls.contains(at.spec().peerUrl()))
                        .map(HostView::spec)
                        .collect(Collectors.toSet());
        var views = new ArrayList<HostView>();
        for (var at : resolved) {
            var silent =
                    !at.spec().local()
                            && !at.reachable()
                            && !at.unreadable()
                            && at.answered().isEmpty()
                            && peerUrls.contains(at.spec().peerUrl());
            views.add(silent && purpose != Purpose.STATUS ? confirmSilence(at, resolved) : at);
        }
        return new ClusterView(clock.instant(), membership, views);
    }

    /// Asks the servers of the healthy members whether they reach a member's silent server. Unless
    /// all of them say no, the server counts as up, because only this machine may be cut off from
    /// it.
    private HostView confirmSilence(HostView silent, List<HostView> all) {
        var witnesses =
                all.stream()
                        .filter(at -> at.answered().filter(Answered::linearizable).isPresent())
                        .toList();
        var doubts =
                fanOut.map(witnesses, witness -> doubt(witness.spec(), silent.spec())).stream()
                        .flatMap(Optional::stream)
                        .findFirst()
                        .or(() ->
                                Optional.of("no healthy member can confirm that the host is down")
                                        .filter(_ -> witnesses.isEmpty()));
        return doubts.map(why ->
                        uninspected(
                                silent.spec(),
                                Data.UNREADABLE,
                                Optional.of(silent.inspectionError() + "; " + why),
                                silent.probe()))
                .orElse(silent);
    }

    private Optional<String> doubt(HostSpec witness, HostSpec silent) {
        var pair = List.of(witness, silent);
        try {
            // A member on this machine sees what the failed inspection saw.
            if (!witness.local() && hosts.reaches(witness, silent, WITNESS_DEADLINE)) {
                confirmed.remove(pair);
                return Optional.of("host %s still reaches it".formatted(witness.name()));
            }
            confirmed.put(pair, clock.instant());
            return Optional.empty();
        } catch (IOException unknown) {
            LOG.debug("cannot check {} from {}", silent.name(), witness.name(), unknown);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        var age =
                Duration.between(confirmed.getOrDefault(pair, Instant.EPOCH), clock.instant())
                        .abs();
        return Optional.of("host %s cannot confirm that it is down".formatted(witness.name()))
                .filter(_ -> age.compareTo(WITNESS_AGE_MAX) > 0);
    }

    /// Checks which cluster a responding etcd belongs to. A host without a record, such as a spare,
    /// relies on the other hosts' records or the journal. Without those, the response is discarded.
    private HostView checkClusterId(HostView at) {
        var ours = clusterId;
        if (at.answered().isEmpty()) {
            return at;
        }
        var cluster = at.answered().get().clusterId();
        if (ours.isPresent()) {
            return ours.get() == cluster
                    ? at
                    : at.withProbe(new ForeignCluster(cluster, ours.get()));
        }
        return at.identity().filter(DataOwner::ours).isPresent()
                ? at
                : at.withProbe(ProbeResult.unidentified());
    }

    private Inspection observeHost(
            HostSpec host, ExpectedOwner owner, Duration deadline, Purpose purpose) {
        try {
            return host.local()
                    ? inspect(
                            host,
                            owner,
                            () -> hosts.inspect(host, INSPECTION_MAX),
                            expected -> probe(host, expected, deadline))
                    : observeServer(host, owner, deadline, purpose);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return new Inspection(
                    uninspected(host, Data.NONE, Optional.empty(), new NoResponse("interrupted")));
        }
    }

    private interface FactSource {
        Optional<HostFacts> read() throws IOException, InterruptedException;
    }

    private interface Probe {
        ProbeResult of(Optional<Long> expectedClusterId) throws InterruptedException;
    }

    /// Probes etcd while the server is inspected, because a dead server makes both wait.
    /// [#checkClusterId] checks the response afterward.
    private Inspection observeServer(
            HostSpec host, ExpectedOwner owner, Duration deadline, Purpose purpose)
            throws InterruptedException {
        var probing =
                new FutureTask<ProbeResult>(() ->
                        deadSpares.contains(host)
                                ? new NoResponse("not probed")
                                : probe(host, Optional.empty(), deadline));
        Thread.startVirtualThread(probing);
        Probe probe =
                _ -> {
                    try {
                        return probing.get();
                    } catch (ExecutionException failed) {
                        throw new IllegalStateException(failed.getCause());
                    }
                };
        try {
            return inspect(
                    host,
                    owner,
                    () -> {
                        var known =
                                purpose == Purpose.MONITOR
                                                && inspections.isRecent(host, clock.instant())
                                        ? inspections.reusable(host, probe.of(Optional.empty()))
                                        : Optional.<HostFacts>empty();
                        if (known.isPresent()) {
                            return known;
                        }
                        inspections.expire(Optional.of(host));
                        var facts =
                                hosts.inspect(
                                        host,
                                        purpose == Purpose.STATUS
                                                ? deadline.plus(etcd.retry())
                                                : INSPECTION_MAX);
                        if (facts.isPresent()) {
                            inspections.put(
                                    host, facts.get(), probe.of(Optional.empty()), clock.instant());
                        }
                        return facts;
                    },
                    probe);
        } finally {
            probing.cancel(true);
        }
    }

    private Inspection inspect(HostSpec host, ExpectedOwner owner, FactSource source, Probe probe)
            throws InterruptedException {
        try {
            var facts = source.read();
            if (facts.isEmpty()) {
                return new Inspection(
                        uninspected(
                                host,
                                Data.UNREADABLE,
                                Optional.empty(),
                                probeUninspected(host, probe)));
            }
            if (facts.get().identity().filter(owner::ownsAsOther).isPresent()) {
                // Such members may have a quorum of their own, which must not pass for the
                // cluster's.
                return new Inspection(
                        view(
                                host,
                                owner,
                                facts.get(),
                                new NoResponse("the member has other data than the cluster")));
            }
            var expected = facts.get().identity().flatMap(IdentityRecord::clusterId);
            facts.get()
                    .identity()
                    .filter(record -> record.clusterUid().equals(owner.clusterUid()))
                    .flatMap(IdentityRecord::clusterId)
                    .ifPresent(id -> clusterId = Optional.of(id));
            return new Inspection(
                    view(host, owner, facts.get(), probe.of(expected)),
                    conflictingWriter(owner, facts.get()));
        } catch (ConnectException unreachable) {
            var why = String.valueOf(unreachable.getMessage());
            return new Inspection(
                    uninspected(host, Data.NONE, Optional.of(why), probeUninspected(host, probe)));
        } catch (IOException unreadable) {
            var remedy =
                    unreadable instanceof SshException ssh
                            ? ssh.refusalRemedy()
                            : Optional.<String>empty();
            return new Inspection(
                    uninspected(
                                    host,
                                    Data.UNREADABLE,
                                    Optional.empty(),
                                    probeUninspected(host, probe))
                            .withExitCause(
                                    new ExitCause(
                                            false, false, describe(host, unreadable), remedy)));
        }
    }

    private Optional<MemberId> conflictingWriter(ExpectedOwner owner, HostFacts facts) {
        var record =
                facts.identity().filter(found -> found.clusterUid().equals(owner.clusterUid()));
        var cluster = record.flatMap(IdentityRecord::clusterId).or(() -> clusterId);
        return record.flatMap(IdentityRecord::memberId)
                .flatMap(id ->
                        facts.writer()
                                .filter(writer -> cluster.equals(Optional.of(writer.clusterId())))
                                .map(HostFacts.Writer::member)
                                .filter(writer -> !writer.equals(id)));
    }

    private static HostView uninspected(
            HostSpec host, Data data, Optional<String> why, ProbeResult answer) {
        return new HostView(
                host,
                false,
                Optional.empty(),
                Optional.empty(),
                data,
                why.map(text -> new ExitCause(false, false, text)),
                answer);
    }

    /// Describes a read error. Some exceptions omit the cause or the path from their message.
    private static String describe(HostSpec host, IOException unreadable) {
        return switch (unreadable) {
            case AccessDeniedException denied -> denied.getFile() + ": permission denied";
            case FileSystemException file -> String.valueOf(file.getMessage());
            default ->
                    host.local()
                            ? "%s: %s".formatted(host.dataDir(), unreadable.getMessage())
                            : String.valueOf(unreadable.getMessage());
        };
    }

    /// Probes a host that could not be inspected. Its member may be healthy despite a slow disk or
    /// unreadable files.
    private ProbeResult probeUninspected(HostSpec host, Probe probe) throws InterruptedException {
        var expected = clusterId;
        return expected.isPresent() || !host.local()
                ? probe.of(expected)
                : new NoResponse("cannot identify the member because its host cannot be inspected");
    }

    private ProbeResult probe(HostSpec host, Optional<Long> expected, Duration deadline)
            throws InterruptedException {
        var probe = etcd.probe(endpoint(host), deadline);
        if (probe.status().isEmpty()) {
            return new NoResponse(probe.problem(), probe.kind());
        }
        var status = probe.status().get();
        if (expected.isPresent() && expected.get() != status.clusterId()) {
            return new ForeignCluster(status.clusterId(), expected.get());
        }
        return answered(probe, status);
    }

    static Answered answered(EndpointProbe probe, EndpointProbe.Status status) {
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
                new Diagnostics(
                        facts.logEnd(),
                        facts.otherVolume(),
                        identity.filter(DataOwner::ours)
                                .map(record ->
                                        Stream.concat(
                                                        drift(host, record, facts).stream(),
                                                        facts.unit().stream()
                                                                .flatMap(unit ->
                                                                        unit.drift().stream()))
                                                .toList())
                                .orElse(List.of()),
                        facts.freeBytes() >= 0
                                ? OptionalLong.of(facts.freeBytes())
                                : OptionalLong.empty(),
                        facts.readOnly(),
                        inspections.recentRestarts(host)));
    }

    private List<String> drift(HostSpec host, DataOwner identity, HostFacts facts) {
        // The command line is empty while systemd is about to restart the member.
        if (!(facts.process() instanceof MemberProcess.Running running)
                || running.commandLine().isEmpty()) {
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

    /// Returns the cause of the member's exit; being stopped or killed does not count. If the
    /// member has never started, the log is its predecessor's and is ignored.
    private static Optional<ExitCause> trouble(HostFacts facts) {
        var failure = facts.failure();
        var begun =
                facts.identity()
                        .map(record ->
                                switch (record.state()) {
                                    case PERMITTED, PLACED -> false;
                                    case STARTED, JOINED -> true;
                                })
                        .orElse(true);
        if (!begun && failure.cause() != MemberFailure.Cause.REFUSED) {
            return Optional.empty();
        }
        return switch (failure.cause()) {
            case NONE -> Optional.empty();
            case CORRUPT -> Optional.of(new ExitCause(true, false, text(failure)));
            // etcd reads its flags and files and opens its ports before it opens its data
            // (server/embed/etcd.go, StartEtcd).
            case PORT_TAKEN, TLS_FILES, CONFIG ->
                    Optional.of(new ExitCause(false, true, text(failure)));
            case REMOVED,
                    DISK_FULL,
                    PERMISSION,
                    CLUSTER_MISMATCH,
                    PEERS_UNREACHABLE,
                    REFUSED,
                    UNKNOWN ->
                    Optional.of(new ExitCause(false, false, text(failure)));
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
            case MemberRecord.Present(var found) ->
                    Optional.of(
                            owner.ownsAsOther(found)
                                    ? identity(owner, found).besides(owner.incarnation())
                                    : identity(owner, found));
            case MemberRecord.Corrupt(var problem) ->
                    Optional.of(DataOwner.foreign("an unreadable identity record: " + problem));
            case MemberRecord.Newer(var format) ->
                    Optional.of(
                            DataOwner.foreign(
                                    "an identity record from a newer Quorate version (format %d)"
                                            .formatted(format)));
        };
    }

    private static DataOwner identity(ExpectedOwner owner, IdentityRecord found) {
        return new DataOwner(
                owner.owns(found),
                "member "
                        + found.member()
                        + " of cluster "
                        + found.cluster()
                        + (found.managerUid().equals(owner.managerUid())
                                ? ""
                                : ", managed by another Quorate instance"),
                found.incarnation(),
                found.member(),
                found.memberId(),
                Stage.of(found.state()));
    }

    /// Fetches the member list, preferably from a member that serves linearizable reads. Otherwise
    /// the list is unconfirmed.
    private Optional<Membership> membership(List<HostView> seen, Duration deadline)
            throws InterruptedException {
        var responding =
                seen.stream()
                        .filter(at -> at.answered().map(status -> !status.learner()).orElse(false))
                        .sorted(
                                Comparator.comparing(at ->
                                        at.answered()
                                                .map(status -> !status.linearizable())
                                                .orElse(true)))
                        .toList();
        for (var at : responding) {
            var confirmed = at.answered().map(Answered::linearizable).orElse(false);
            try {
                var list = etcd.members(endpoint(at.spec()), confirmed, deadline);
                return Optional.of(
                        membership(list, confirmed ? split(at, list, responding, deadline) : ""));
            } catch (EtcdException silent) {
                LOG.debug("cannot get the member list from {}", at.name(), silent);
            }
        }
        return Optional.empty();
    }

    /// Detects a second quorum, as after `--force-new-cluster` on one member while the others keep
    /// running. Both clusters have the same IDs and certificates, and differ only in their leaders
    /// and member lists.
    ///
    /// @param list the member list reported by `first`
    private String split(
            HostView first, MemberList list, List<HostView> responding, Duration deadline)
            throws InterruptedException {
        for (var at : responding) {
            var status = at.answered().orElseThrow();
            if (!status.linearizable()
                    || status.leader().equals(first.answered().flatMap(Answered::leader))) {
                continue;
            }
            try {
                var other = etcd.members(endpoint(at.spec()), true, deadline);
                // A membership change between the two requests is not a split.
                if (!ids(other).equals(ids(list))
                        && !ids(etcd.members(endpoint(first.spec()), true, deadline))
                                .equals(ids(other))) {
                    return "%s; %s".formatted(describe(first, list), describe(at, other));
                }
            } catch (EtcdException silent) {
                LOG.debug("cannot get the member list from {}", at.name(), silent);
            }
        }
        return "";
    }

    private static Set<MemberId> ids(MemberList list) {
        return list.members().stream().map(EtcdMember::id).collect(Collectors.toSet());
    }

    private static String describe(HostView at, MemberList list) {
        return "%s lists the members %s"
                .formatted(
                        at.identity().map(DataOwner::member).orElse(at.name()),
                        list.members().stream()
                                .map(member -> member(member).label())
                                .collect(Collectors.joining(", ")));
    }

    static Membership membership(MemberList list, String split) {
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

    /// Adds the cluster version, which is too expensive for every observation.
    public ClusterView withClusterVersion(ClusterView view, Duration deadline)
            throws InterruptedException {
        var reports = new ArrayList<ClusterVersion>();
        try {
            for (var voter : view.voters()) {
                if (voter.answered().isPresent()) {
                    reports.add(etcd.etcd().clusterVersion(voter.endpoint(), deadline));
                }
            }
        } catch (EtcdException silent) {
            LOG.debug("cannot get the cluster version", silent);
            return view;
        }
        return view.withVersion(reports.stream().reduce(ClusterVersion::and));
    }

    public static Endpoint endpoint(HostSpec host) {
        return new Endpoint(host.address(), host.clientPort());
    }
}
