package dev.quorate.manager.observe;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.ssh.ChangedHostKeys;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.MemberRecordConflicts.Inspection;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Inspects all hosts and probes all members concurrently. Each probe has its own deadline, so a
/// frozen member does not delay the others. A missing response is a result, not an error.
///
/// An observer caches results and should be reused while the spec is unchanged.
public final class Observer {
    private static final Logger LOG = LoggerFactory.getLogger(Observer.class);

    /// Generous, because a loaded disk can take seconds. A hung disk costs this timeout only once,
    /// since no new inspection starts until the previous one returns.
    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);

    private final Probes etcd;
    private final Host hosts;
    private final InstantSource clock;
    private final FanOut fanOut;
    private final HostViews hostViews;
    private final SilenceCheck silence;
    private final UnaryOperator<HostView> markCorrupt;

    /// etcd's cluster ID according to the member records. It prevents mistaking a foreign etcd for
    /// the member of a host whose disk hangs.
    private volatile Optional<Long> clusterId = Optional.empty();

    /// The incarnation when [#clusterId] was found. A restore changes both.
    private volatile Incarnation incarnation = Incarnation.NONE;

    private final Supplier<Optional<Long>> recordedClusterId;
    private final ServerInspections inspections = new ServerInspections();

    /// The servers that had no member and gave no sign of life in the last observation. Probing
    /// them would only cost a timeout.
    private volatile Set<HostSpec> deadSpares = Set.of();

    /// The purpose of an observation, which decides how servers are inspected.
    public enum Purpose {
        /// Deciding on a change. Every server is inspected, and has ample time to respond.
        CHANGE,

        /// The daemon's periodic check. A recent inspection is reused while etcd responds as
        /// before. No volume of a pod is read.
        MONITOR,

        /// Reporting to an operator. A server has no more time than both probes of its member, and
        /// silence is not confirmed from other servers.
        STATUS
    }

    /// @param recordedClusterId provides etcd's cluster ID if no member record can be read
    /// @param markCorrupt see [DataDiagnosis#mark]
    public Observer(
            Probes etcd,
            Host hosts,
            InstantSource clock,
            FanOut fanOut,
            ExpectedFlags expected,
            Supplier<Optional<Long>> recordedClusterId,
            UnaryOperator<HostView> markCorrupt) {
        this.markCorrupt = markCorrupt;
        this.recordedClusterId = recordedClusterId;
        this.etcd = etcd;
        this.hosts = hosts;
        this.clock = clock;
        this.fanOut = fanOut;
        this.hostViews = new HostViews(expected, inspections);
        this.silence = new SilenceCheck(hosts, clock, fanOut);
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
        var membership =
                new MemberLists(etcd).read(looks.stream().map(Inspection::host).toList(), deadline);
        var resolved = new MemberRecordConflicts(looks, membership).resolved();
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
                                        && !at.unreadable()
                                        && !at.anyEtcdResponds()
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
            views.add(silent && purpose != Purpose.STATUS ? silence.confirm(at, resolved) : at);
        }
        views.replaceAll(markCorrupt);
        return new ClusterView(clock.instant(), membership, withOneRemedyForChangedKeys(views));
    }

    /// Gives each host whose SSH key has changed the command that replaces all changed keys.
    private static List<HostView> withOneRemedyForChangedKeys(List<HostView> hosts) {
        List<HostView> changed =
                hosts.stream()
                        .filter(host ->
                                host.sshRemedy().filter(ChangedHostKeys::isRemedy).isPresent())
                        .toList();
        if (changed.isEmpty()) {
            return hosts;
        }

        Remedy replaceAll =
                ChangedHostKeys.joined(
                        changed.stream().flatMap(host -> host.sshRemedy().stream()).toList());
        var result = new ArrayList<>(hosts);
        for (HostView host : changed) {
            var cause =
                    new ExitCause(
                            false,
                            false,
                            false,
                            false,
                            host.inspectionError(),
                            Optional.of(replaceAll));
            result.set(hosts.indexOf(host), host.withExitCause(cause));
        }
        return result;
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
        return at.dataOwner().filter(DataOwner::ours).isPresent()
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
                    HostViews.uninspected(
                            host, Data.NONE, Optional.empty(), new NoResponse("interrupted")));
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
                        HostViews.uninspected(
                                host,
                                Data.UNREADABLE,
                                Optional.of(hosts.timeoutCause(host)),
                                probeUninspected(host, probe)));
            }
            if (facts.get().memberRecord().filter(owner::ownsAsOther).isPresent()) {
                // Such members may have a quorum of their own, which must not pass for the
                // cluster's.
                return new Inspection(
                        hostViews.view(
                                host,
                                owner,
                                facts.get(),
                                new NoResponse("the member has other data than the cluster")));
            }
            var expected = facts.get().memberRecord().flatMap(MemberRecord::clusterId);
            facts.get()
                    .memberRecord()
                    .filter(record -> record.clusterUid().equals(owner.clusterUid()))
                    .flatMap(MemberRecord::clusterId)
                    .ifPresent(id -> clusterId = Optional.of(id));
            return new Inspection(
                    hostViews.view(host, owner, facts.get(), probe.of(expected)),
                    conflictingWriter(owner, facts.get()));
        } catch (ConnectException unreachable) {
            var why = String.valueOf(unreachable.getMessage());
            return new Inspection(
                    HostViews.uninspected(
                            host, Data.NONE, Optional.of(why), probeUninspected(host, probe)));
        } catch (IOException unreadable) {
            var remedy =
                    unreadable instanceof SshException ssh
                            ? ssh.refusalRemedy()
                            : Optional.<Remedy>empty();
            return new Inspection(
                    HostViews.uninspected(
                                    host,
                                    Data.UNREADABLE,
                                    Optional.empty(),
                                    probeUninspected(host, probe))
                            .withExitCause(
                                    new ExitCause(
                                            false,
                                            false,
                                            false,
                                            false,
                                            HostViews.describe(host, unreadable),
                                            remedy)));
        }
    }

    private Optional<MemberId> conflictingWriter(ExpectedOwner owner, HostFacts facts) {
        var record =
                facts.memberRecord().filter(found -> found.clusterUid().equals(owner.clusterUid()));
        var cluster = record.flatMap(MemberRecord::clusterId).or(() -> clusterId);
        return record.flatMap(MemberRecord::memberId)
                .flatMap(id ->
                        facts.writer()
                                .filter(writer -> cluster.equals(Optional.of(writer.clusterId())))
                                .map(HostFacts.Writer::member)
                                .filter(writer -> !writer.equals(id)));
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
                status.errors(),
                probe.kind() == EtcdException.Kind.DENIED
                        ? Optional.of(new Problem(probe.problem()))
                        : Optional.empty());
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
