package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.net.Urls;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Observes an adopted cluster through etcd's API alone.
///
/// The spec's endpoints, and the URLs at which members have responded before, decide which cluster
/// is observed. Advertised URLs are tried only for members that those do not cover, because they
/// may be unreachable or lead to a different etcd: every k0s member advertises 127.0.0.1.
///
/// @param seeds the endpoints in the spec
public record AdoptedObserver(Probes etcd, List<URI> seeds, InstantSource clock, FanOut fanOut) {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptedObserver.class);

    /// etcd's gRPC proxy forwards the status, but lists only itself, without a header
    /// (`server/proxy/grpcproxy/cluster.go`, 3.6).
    public static final String PROXY = " is a gRPC proxy, which hides the cluster's members";

    /// Follows the URL of a member that a restore has left out.
    private static final String SUPERSEDED =
            " is running with the data from before the recovery; writes to it are not in the"
                    + " cluster or its backups";

    /// `NAME-ORDINAL.SERVICE`, or the same with the namespace and `svc`.
    private static final Pattern POD_NAME =
            Pattern.compile("([^.]+-)\\d+(\\.[^.]+(\\.[^.]+\\.svc(\\..+)?)?)");

    private static final Duration FORMER_PERIOD = Duration.ofDays(1);

    /// Former members are usually off, so they get little time.
    private static final Duration FORMER_DEADLINE = Duration.ofSeconds(1);

    /// @param deadline the timeout for each call to a member
    public ClusterView observe(KnownMembers known, Duration deadline) throws InterruptedException {
        var trusted = preferredFirst(probe(etcd, trusted(known), deadline), known);
        var clusterId =
                trusted.getFirst().answered().map(Answered::clusterId).orElse(known.clusterId());
        var endpoints =
                new ArrayList<>(trusted.stream().map(at -> ofCluster(at, clusterId)).toList());
        var membership = membership(endpoints, deadline);
        if (membership.isEmpty()) {
            return new ClusterView(clock.instant(), membership, List.of(), List.of(), endpoints);
        }
        var leader = trusted.getFirst().answered().flatMap(Answered::leader);
        for (var i = 0; i < trusted.size(); i++) {
            Optional<EndpointView> separate =
                    asSeparate(trusted.get(i), membership.get(), leader, deadline);
            if (separate.isPresent()) {
                endpoints.set(i, separate.get());
            }
        }
        var listed = membership.get().members();
        var silent =
                listed.stream()
                        .filter(member -> respondingAs(member, endpoints).isEmpty())
                        .toList();
        // A seed that does not cover the cluster may be a virtual address, so a new member's own is
        // tried too.
        var untried =
                listed.stream()
                        .filter(member ->
                                silent.contains(member)
                                        || (!silent.isEmpty()
                                                && known.member(member.id()).isEmpty()))
                        .flatMap(this::advertised)
                        .filter(url -> trusted.stream().noneMatch(at -> at.url().equals(url)));
        // Silence is no bad news at an address that has never answered, so it is not confirmed.
        var once = new Probes(etcd.etcd(), Duration.ZERO);
        List<URI> removed =
                known.removed().stream().map(old -> URI.create(old.endpoint())).toList();
        for (var at : probe(once, untried, deadline)) {
            // An address that has never answered may lead to an unrelated etcd, but that has
            // another ID.
            EndpointView own = ofCluster(at, clusterId);
            endpoints.add(
                    asSeparate(
                                    removed.contains(at.url()) ? at : own,
                                    membership.get(),
                                    leader,
                                    deadline)
                            .orElse(own));
        }
        for (var at :
                probe(
                        once,
                        unprobed(known.former(true).map(URI::create), endpoints),
                        FORMER_DEADLINE)) {
            if (at.answered().filter(status -> status.clusterId() != clusterId).isPresent()) {
                endpoints.add(
                        new EndpointView(
                                at.url(),
                                new NoResponse(at.url() + SUPERSEDED),
                                true,
                                Optional.empty()));
            }
        }
        for (var at : probe(once, unprobed(removed.stream(), endpoints), FORMER_DEADLINE)) {
            asSeparate(at, membership.get(), leader, deadline).ifPresent(endpoints::add);
        }
        List<MemberView> members =
                new PeerCheck(etcd, new MemberUrls(seeds), fanOut)
                        .apply(
                                listed.stream()
                                        .map(member -> view(member, endpoints, known))
                                        .toList(),
                                deadline);
        return new ClusterView(clock.instant(), membership, List.of(), members, endpoints);
    }

    /// Returns the cluster of a StatefulSet's other pods if it is larger than the observed one. A
    /// Service leads to any pod, even to one that has formed a cluster of its own.
    ///
    /// @param alone a view with one voter
    public ClusterView observeWithSiblings(
            KnownMembers known, ClusterView alone, String statefulSet, Duration deadline)
            throws InterruptedException {
        var pod = Pattern.compile("(?<=//%s-)\\d+(?=[.:])".formatted(Pattern.quote(statefulSet)));
        var wider = new ArrayList<>(seeds);
        for (URI url : advertised(alone.voters().getFirst().member()).toList()) {
            Matcher ordinal = pod.matcher(url.toString());
            if (ordinal.find()) {
                Stream.of("0", "1", "2")
                        .map(ordinal::replaceFirst)
                        .map(URI::create)
                        .forEach(wider::add);
            }
        }
        var once = new Probes(etcd.etcd(), Duration.ZERO);
        ClusterView all = new AdoptedObserver(once, wider, clock, fanOut).observe(known, deadline);
        return all.voters().size() > 1 ? all : alone;
    }

    private static Stream<URI> unprobed(Stream<URI> urls, List<EndpointView> endpoints) {
        return urls.filter(url -> endpoints.stream().noneMatch(at -> at.url().equals(url)));
    }

    /// Marks an endpoint that has a quorum of its own. An emptied node can bootstrap with the same
    /// cluster ID and member ID, and then only its leader and its member list differ.
    private Optional<EndpointView> asSeparate(
            EndpointView at, Membership cluster, Optional<MemberId> leader, Duration deadline)
            throws InterruptedException {
        if (!(at.probe() instanceof Answered status) || !status.linearizable()) {
            return Optional.empty();
        }
        if (status.clusterId() == cluster.clusterId()) {
            if (status.leader().equals(leader)) {
                return Optional.empty();
            }
            Optional<Membership> own = membership(new ArrayList<>(List.of(at)), deadline);
            if (own.isEmpty() || own.get().members().equals(cluster.members())) {
                return Optional.empty();
            }
        }
        return Optional.of(EndpointView.ofSeparate(at.url(), status, cluster.clusterId()));
    }

    /// Returns the seeds, followed by the URLs at which members have responded before.
    private Stream<URI> trusted(KnownMembers known) {
        var earlier =
                Stream.concat(
                        known.members().stream().flatMap(member -> member.endpoint().stream()),
                        known.former(false));
        return Stream.concat(seeds.stream(), earlier.map(URI::create));
    }

    /// Returns the record for the next observation. It changes only with a confirmed member list.
    public KnownMembers update(KnownMembers known, ClusterView view) {
        return view.membership()
                .filter(Membership::confirmed)
                .map(list ->
                        new KnownMembers(
                                KnownMembers.FORMAT,
                                seeds.stream().map(URI::toString).toList(),
                                list.clusterId(),
                                view.members().stream()
                                        .map(member -> known(member, known))
                                        .toList(),
                                former(known, view),
                                removed(known, view),
                                Optional.of(
                                        Math.max(
                                                known.mostVoters().orElse(0),
                                                view.voters().size()))))
                .orElse(known);
    }

    private List<KnownMembers.Former> former(KnownMembers known, ClusterView view) {
        var now = clock.instant();
        var former =
                new ArrayList<>(
                        known.former().stream().filter(old -> old.until().isAfter(now)).toList());
        var gone =
                known.members().stream()
                        .filter(old -> view.member(MemberId.parse(old.id())).isEmpty())
                        .toList();
        if (2 * gone.size() > known.members().size()) {
            gone.stream()
                    .flatMap(old -> old.endpoint().stream())
                    .forEach(url ->
                            former.add(
                                    new KnownMembers.Former(url, now.plus(FORMER_PERIOD), false)));
        }
        return former;
    }

    /// Returns the endpoints of removed members that are still probed. A removed node may be reused
    /// for another cluster, so it is forgotten unless it serves with this cluster's ID.
    private List<KnownMembers.Removed> removed(KnownMembers known, ClusterView view) {
        Instant now = clock.instant();
        var removed = new ArrayList<>(known.removed());
        for (KnownMembers.Member old : known.members()) {
            if (old.endpoint().isPresent() && view.member(MemberId.parse(old.id())).isEmpty()) {
                removed.add(
                        new KnownMembers.Removed(old.endpoint().get(), now.plus(FORMER_PERIOD)));
            }
        }
        var kept = new ArrayList<KnownMembers.Removed>();
        for (KnownMembers.Removed old : removed) {
            Optional<EndpointView> probed =
                    view.endpoints().stream()
                            .filter(at -> at.url().toString().equals(old.endpoint()))
                            .findFirst();
            boolean rejoined =
                    probed.flatMap(EndpointView::answered)
                            .flatMap(status -> view.member(status.member()))
                            .isPresent();
            boolean sameId =
                    probed.flatMap(EndpointView::separate)
                            .filter(status -> status.clusterId() == known.clusterId())
                            .isPresent();
            if (!rejoined && (sameId || old.until().isAfter(now))) {
                kept.add(old);
            }
        }
        return kept;
    }

    private static KnownMembers.Member known(MemberView seen, KnownMembers known) {
        var member = seen.member();
        var before = known.member(member.id());
        Optional<String> endpoint = Optional.empty();
        if (seen.answered().isPresent()) {
            endpoint = seen.external().map(at -> at.url().toString());
        } else if (seen.state() != State.UNKNOWN) {
            endpoint = before.flatMap(KnownMembers.Member::endpoint);
        }
        return new KnownMembers.Member(
                member.id().toString(),
                member.name(),
                member.peerUrls(),
                endpoint,
                seen.answered()
                        .map(Answered::version)
                        .or(() -> before.flatMap(KnownMembers.Member::version)));
    }

    private List<EndpointView> probe(Probes probes, Stream<URI> urls, Duration deadline)
            throws InterruptedException {
        var results =
                fanOut.map(
                        urls.distinct().toList(),
                        url -> new EndpointView(url, probe(probes, url, deadline)));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return results;
    }

    private static ProbeResult probe(Probes probes, URI url, Duration deadline) {
        try {
            var probe = probes.probe(Endpoint.of(url), deadline);
            return probe.status()
                    .<ProbeResult>map(status -> Observer.answered(probe, status))
                    .orElseGet(() -> new NoResponse(probe.problem(), probe.kind()));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return new NoResponse("interrupted");
        }
    }

    /// Puts the cluster to follow first. The endpoints can disagree during a restore, or after a
    /// member with an empty data directory has started a cluster of its own, even with the same ID.
    /// Quorum decides, then the number of members that follow one leader, then the earlier cluster
    /// ID.
    private static List<EndpointView> preferredFirst(
            List<EndpointView> endpoints, KnownMembers known) {
        var answers = endpoints.stream().flatMap(at -> at.answered().stream()).toList();
        var preferred =
                Comparator.comparing(Answered::linearizable)
                        .thenComparingLong(status ->
                                answers.stream()
                                        .filter(other ->
                                                other.clusterId() == status.clusterId()
                                                        && other.leader().equals(status.leader()))
                                        .map(Answered::member)
                                        .distinct()
                                        .count())
                        .thenComparing(status -> status.clusterId() == known.clusterId());
        return endpoints.stream()
                .sorted(
                        Comparator.comparing(
                                (EndpointView at) -> at.answered().orElse(null),
                                Comparator.nullsLast(preferred.reversed())))
                .toList();
    }

    private static EndpointView ofCluster(EndpointView at, long clusterId) {
        if (at.probe() instanceof Answered status && status.clusterId() != clusterId) {
            return new EndpointView(at.url(), new ForeignCluster(status.clusterId(), clusterId));
        }
        return at;
    }

    /// Fetches the member list, preferably from a member that serves linearizable reads. An
    /// endpoint that turns out to be a proxy is replaced in the list.
    private Optional<Membership> membership(List<EndpointView> endpoints, Duration deadline)
            throws InterruptedException {
        for (var confirmed : List.of(true, false)) {
            for (var at : List.copyOf(endpoints)) {
                if (at.probe() instanceof Answered status && status.linearizable() == confirmed) {
                    try {
                        var list = etcd.members(Endpoint.of(at.url()), confirmed, deadline);
                        if (list.clusterId() != 0) {
                            return Optional.of(MemberLists.membership(list, ""));
                        }
                        Collections.replaceAll(
                                endpoints,
                                at,
                                new EndpointView(
                                        at.url(),
                                        new NoResponse(
                                                at.url() + PROXY, EtcdException.Kind.UNSUPPORTED)));
                    } catch (EtcdException silent) {
                        LOG.debug("cannot get the member list from {}", at.url(), silent);
                    }
                }
            }
        }
        return Optional.empty();
    }

    private Stream<URI> advertised(Member member) {
        return new MemberUrls(seeds).clients(member);
    }

    private static Optional<EndpointView> respondingAs(
            Member member, List<EndpointView> endpoints) {
        return endpoints.stream()
                .filter(at ->
                        at.probe() instanceof Answered status
                                && status.member().equals(member.id()))
                // The member's own address comes first, because another may belong to a load
                // balancer.
                .min(
                        Comparator.comparing(
                                at -> !member.clientUrls().contains(at.url().toString())));
    }

    /// Returns the state of a member according to the probes. A silent member counts as failed only
    /// if it has responded at its own address before. Otherwise that address may just be
    /// unreachable from this machine. An address at which another member responds now is shared, as
    /// with a load balancer.
    private MemberView view(Member member, List<EndpointView> endpoints, KnownMembers known) {
        var responding = respondingAs(member, endpoints);
        if (responding.isPresent()) {
            var state = MemberView.answering(member, responding.get().answered().orElseThrow());
            return new MemberView(member, Optional.empty(), state, responding);
        }
        var earlier =
                known.member(member.id())
                        .flatMap(KnownMembers.Member::endpoint)
                        .map(URI::create)
                        .filter(url ->
                                endpoints.stream()
                                        .noneMatch(at ->
                                                at.url().equals(url) && at.answered().isPresent()));
        var tried =
                Stream.concat(earlier.stream(), advertised(member))
                        .flatMap(url -> endpoints.stream().filter(at -> at.url().equals(url)))
                        .findFirst();
        State state;
        if (earlier.isPresent()
                || tried.filter(at -> reachesPods(at.url(), endpoints)).isPresent()) {
            state = State.UNRESPONSIVE;
        } else if (member.name().isEmpty()) {
            state = State.UNSTARTED;
        } else {
            state = State.UNKNOWN;
        }
        return new MemberView(member, Optional.empty(), state, tried);
    }

    /// Returns whether a URL names a pod of a StatefulSet, and another of its pods responds. A new
    /// Quorate pod has no earlier observations, and may have been lost with the same node.
    private static boolean reachesPods(URI url, List<EndpointView> endpoints) {
        var pod = POD_NAME.matcher(Urls.host(url));
        var siblings =
                pod.matches()
                        ? Pattern.quote(pod.group(1)) + "\\d+" + Pattern.quote(pod.group(2))
                        : "";
        return endpoints.stream()
                .anyMatch(at -> at.answered().isPresent() && Urls.host(at.url()).matches(siblings));
    }
}
