package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.HostInspection;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Finds members and hosts by the names and IDs that users give, and checks whether a host is free.
public final class MemberHosts {

    private MemberHosts() {}

    /// Returns the hosts that have a member of this cluster, according to their member records. A
    /// host that cannot be inspected is included unless it is known to be a spare, because its
    /// member may still be serving.
    public static List<HostSpec> occupied(ManagedCluster cluster)
            throws IOException, InterruptedException {
        var uid = cluster.record().uid();
        var hosts = new ArrayList<HostSpec>();
        for (var each : HostInspection.all(cluster)) {
            if (each.timedOut()
                    || (!each.host().local()
                            && each.problem().isPresent()
                            && mayHaveMember(cluster, each.host()))
                    || each.memberRecord()
                            .map(MemberRecord::clusterUid)
                            .filter(uid::equals)
                            .isPresent()) {
                hosts.add(each.host());
            }
        }
        return hosts.isEmpty() ? cluster.spec().hosts() : hosts;
    }

    private static boolean mayHaveMember(Cluster cluster, HostSpec host)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        return mayHaveMember(view, view.host(host.name()).orElseThrow());
    }

    /// Returns the hosts that clients can use. A server may serve etcd while SSH is down, so the
    /// member list decides there.
    static List<HostSpec> serving(ManagedCluster cluster) throws IOException, InterruptedException {
        if (cluster.spec().hosts().stream().allMatch(HostSpec::local)) {
            return occupied(cluster);
        }
        var view = cluster.observeForStatus(Cluster.STATUS_TIMEOUT);
        var responding =
                view.voters().stream()
                        .filter(voter -> voter.answered().isPresent())
                        .flatMap(voter -> voter.host().stream())
                        .map(HostView::spec)
                        .toList();
        return responding.isEmpty()
                ? view.hosts().stream()
                        .filter(host ->
                                !(host.superseded() || host.anyEtcdResponds())
                                        || host.hasCurrentEndpoint())
                        .map(HostView::spec)
                        .toList()
                : responding;
    }

    /// Returns whether a member of the cluster is or may be on the host.
    static boolean mayHaveMember(ClusterView view, HostView at) {
        return at.dataOwner().filter(owner -> owner.ours()).isPresent()
                || view.members().stream()
                        .anyMatch(member -> member.host().filter(at::equals).isPresent())
                || (!at.reachable()
                        && view.membership().filter(list -> list.confirmed()).isEmpty());
    }

    /// Finds a member by name or ID.
    public static MemberView member(ClusterView view, String nameOrId, String cluster) {
        return view.members().stream()
                .filter(candidate ->
                        candidate.member().name().equals(nameOrId)
                                || candidate.member().id().toString().equals(nameOrId)
                                || sameId(candidate.member().id(), nameOrId)
                                || matchesMemberRecord(candidate, nameOrId))
                .findFirst()
                .orElseThrow(() ->
                        view.membership().isPresent()
                                ? unknown(nameOrId, cluster)
                                : unreachable(cluster));
    }

    static boolean sameId(MemberId id, String text) {
        try {
            return MemberId.parse(text).equals(id);
        } catch (IllegalArgumentException noId) {
            return false;
        }
    }

    /// Matches by the host's member record. A new member has no name in the member list until it
    /// has read the log, and its record has no ID until it has been healthy once.
    private static boolean matchesMemberRecord(MemberView candidate, String name) {
        var id = candidate.member().id();
        return candidate
                .host()
                .flatMap(HostView::dataOwner)
                .filter(owner -> owner.ours() && owner.member().equals(name))
                .filter(owner -> owner.id().map(id::equals).orElse(true))
                .isPresent();
    }

    /// Finds a host by its name or by its member's name or ID. Works without quorum.
    public static HostView host(ClusterView view, String text, Cluster cluster) {
        return view.hosts().stream()
                .filter(at ->
                        at.spec().name().equals(text)
                                || at.dataOwner()
                                        .filter(owner -> owner.ours())
                                        .filter(owner ->
                                                owner.member().equals(text)
                                                        || owner.id()
                                                                .filter(id -> sameId(id, text))
                                                                .isPresent())
                                        .isPresent())
                .findFirst()
                .or(() ->
                        view.members().stream()
                                .filter(candidate ->
                                        candidate.member().name().equals(text)
                                                || sameId(candidate.member().id(), text))
                                .flatMap(candidate -> candidate.host().stream())
                                .findFirst())
                .orElseThrow(() -> noHost(view, text, cluster));
    }

    private static OperatorException noHost(ClusterView view, String text, Cluster cluster) {
        return switch (cluster) {
            case ManagedCluster _ -> unknown(text, cluster.name());
            case AdoptedCluster adopted ->
                    adopted.noHostFor(member(view, text, cluster.name()).member().label());
        };
    }

    /// Returns the number of voters in a member list that a quorum has confirmed. A count from a
    /// stale or missing list could put too few members into the spec, and the surplus would be
    /// removed.
    public static int voters(ClusterView view, String cluster) {
        if (view.membership().isEmpty()) {
            throw unreachable(cluster);
        }
        if (!view.membership().get().confirmed()) {
            throw ErrorCode.STALE_VIEW.error(
                    "cannot confirm the member list of cluster \"%s\": no quorum read succeeded"
                            .formatted(cluster),
                    view.adopted()
                            ? Subcommand.CLUSTER_STATUS.on(cluster)
                            : Subcommand.CLUSTER_APPLY
                                    .on(cluster)
                                    .comment("bring the unhealthy members back"));
        }
        return view.voters().size();
    }

    /// Checks that the cluster's spec lists the host.
    static void requireInSpec(Cluster cluster, String host) throws IOException {
        if (cluster.spec().host(host).isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "host \"%s\" is not in the spec of cluster \"%s\""
                            .formatted(host, cluster.name()),
                    Subcommand.CLUSTER_SPEC.on(cluster.name()).comment("lists the hosts"));
        }
    }

    /// Checks that a new member can be placed on the host.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the host is not free
    public static void requireVacant(ClusterView view, String host, String cluster) {
        var at = view.host(host).orElseThrow();
        if (!at.reachable()) {
            throw ErrorCode.HOST_UNREACHABLE
                    .error(
                            "cannot check whether host %s is free: %s"
                                    .formatted(host, at.inspectionError()),
                            at.spec().local()
                                    ? Subcommand.CLUSTER_STATUS.on(cluster)
                                    : at.sshRemedy().orElse(Subcommand.DOCTOR.on(cluster)))
                    .as(Failure.REFUSED);
        }
        if (!at.vacant()) {
            throw occupied(host, occupant(at), cluster);
        }
        for (var candidate : view.members()) {
            if (candidate.member().peerUrls().contains(at.spec().peerUrl())) {
                throw occupied(
                        host,
                        "member %s has no data there but is still registered with its peer URL"
                                .formatted(candidate.member().label()),
                        cluster);
            }
        }
    }

    private static OperatorException occupied(String host, String cause, String cluster) {
        return ErrorCode.HOST_OCCUPIED.error(
                "host %s is not free: %s".formatted(host, cause),
                Subcommand.MEMBER_LIST
                        .on(cluster)
                        .comment("then choose another host, or name none"));
    }

    private static String occupant(HostView at) {

        if (at.foreignCluster().isPresent()) {
            return at.foreignCluster().get().describe();
        }
        return at.dataOwner()
                .map(owner -> "it has the data of " + owner.owner())
                .orElse("it has data or a running process but no member record");
    }

    static OperatorException unreachable(String cluster) {
        return ErrorCode.CLUSTER_UNREACHABLE.error(
                "cannot get the member list of cluster \"%s\" from any member".formatted(cluster),
                Subcommand.CLUSTER_STATUS.on(cluster));
    }

    private static OperatorException unknown(String text, String cluster) {
        return ErrorCode.NO_SUCH_MEMBER.error(
                "cluster \"%s\" has no member \"%s\"".formatted(cluster, text),
                Subcommand.MEMBER_LIST.on(cluster));
    }
}
