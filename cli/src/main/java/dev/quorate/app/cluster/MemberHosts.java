package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Which hosts carry members, and which one a person means.
public final class MemberHosts {
    private MemberHosts() {}

    /// The hosts that carry a member of this cluster, by their records alone: nobody is asked. One
    /// whose disk hangs may carry one that serves all the same.
    public static List<HostSpec> occupied(Cluster cluster)
            throws IOException, InterruptedException {
        var uid = cluster.record().uid();
        var hosts = new ArrayList<HostSpec>();
        for (var host : cluster.spec().hosts()) {
            try {
                var facts = cluster.hosts().inspect(host, AppContext.PROBE_TIMEOUT);
                if (facts.isEmpty()
                        || facts.get()
                                .identity()
                                .map(IdentityRecord::clusterUid)
                                .filter(uid::equals)
                                .isPresent()) {
                    hosts.add(host);
                }
            } catch (IOException dead) {
                // Nothing of it can be used, and the others are wanted all the more.
            }
        }
        return hosts.isEmpty() ? cluster.spec().hosts() : hosts;
    }

    /// The member that a name or an id means.
    public static MemberView member(ClusterView view, String nameOrId, String cluster) {
        return view.members().stream()
                .filter(seen ->
                        seen.member().name().equals(nameOrId)
                                || seen.member().id().toString().equals(nameOrId)
                                || sameId(seen.member().id(), nameOrId)
                                || carries(seen, nameOrId))
                .findFirst()
                .orElseThrow(() ->
                        view.membership().isPresent()
                                ? unknown(nameOrId, cluster)
                                : unreachable(cluster));
    }

    private static boolean sameId(MemberId id, String text) {
        try {
            return MemberId.parse(text).equals(id);
        } catch (IllegalArgumentException noId) {
            return false;
        }
    }

    /// A new member has no name in the list until it has read the log, and its record has no id
    /// until it was seen to serve.
    private static boolean carries(MemberView seen, String name) {
        var id = seen.member().id();
        return seen.host()
                .flatMap(HostView::identity)
                .filter(who -> who.ours() && who.member().equals(name))
                .filter(who -> who.id().map(id::equals).orElse(true))
                .isPresent();
    }

    /// The host of a member, by name, id or host name; works without a quorum.
    public static HostView host(ClusterView view, String text, String cluster) {
        return view.hosts().stream()
                .filter(at ->
                        at.host().name().equals(text)
                                || at.identity()
                                        .filter(who -> who.ours())
                                        .filter(who ->
                                                who.member().equals(text)
                                                        || who.id()
                                                                .filter(id -> sameId(id, text))
                                                                .isPresent())
                                        .isPresent())
                .findFirst()
                .or(() ->
                        view.members().stream()
                                .filter(seen ->
                                        seen.member().name().equals(text)
                                                || sameId(seen.member().id(), text))
                                .flatMap(seen -> seen.host().stream())
                                .findFirst())
                .orElseThrow(() -> unknown(text, cluster));
    }

    /// How many voters there are, by a list that the quorum has confirmed. With a number from an
    /// old list, or from none, the specification would ask for fewer members than there are, and
    /// they would be removed.
    public static int voters(ClusterView view, String cluster) {
        if (view.membership().isEmpty()) {
            throw unreachable(cluster);
        }
        if (!view.membership().get().confirmed()) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.STALE_VIEW,
                    "no quorum confirms who the members of cluster %s are".formatted(cluster),
                    "Nothing was changed.",
                    "bring the members back that do not serve: quorate cluster apply -c "
                            + cluster);
        }
        return view.voters().size();
    }

    /// @param label of the argument that names the host
    public static void requireKnown(
            ClusterSpec spec, String host, String label, CommandLine commandLine) {
        if (spec.host(host).isEmpty()) {
            throw new ParameterException(
                    commandLine, "%s: no host '%s' in the specification".formatted(label, host));
        }
    }

    /// @throws OperatorException [Failure#REFUSED] when no new member can be placed on this host
    public static void requireVacant(ClusterView view, String host, String cluster) {
        var at = view.host(host).orElseThrow();
        if (!at.vacant()) {
            throw occupied(host, occupant(at), cluster);
        }
        for (var seen : view.members()) {
            if (seen.member().peerUrls().contains(at.host().peerUrl())) {
                throw occupied(
                        host,
                        "it belongs to member %s, of which nothing is left there"
                                .formatted(seen.member().label()),
                        cluster);
            }
        }
    }

    private static OperatorException occupied(String host, String why, String cluster) {
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.HOST_OCCUPIED,
                "host %s is not free: %s".formatted(host, why),
                "Nothing was changed.",
                "name another host, or none: quorate member list -c " + cluster);
    }

    private static String occupant(HostView at) {
        if (!at.reachable()) {
            return "it is out of reach";
        }
        if (at.stranger().isPresent()) {
            return at.stranger().get().told();
        }
        return at.identity()
                .map(who -> "it holds " + who.owner())
                .orElse("it holds data or a process without a record of its owner");
    }

    private static OperatorException unreachable(String cluster) {
        return new OperatorException(
                Failure.CLUSTER_UNREACHABLE,
                ErrorCode.NO_MEMBER_LIST,
                "no member of cluster %s told who its members are".formatted(cluster),
                "Nothing was changed.",
                "quorate cluster status -c " + cluster);
    }

    private static OperatorException unknown(String text, String cluster) {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_SUCH_MEMBER,
                "cluster %s has no member '%s'".formatted(cluster, text),
                "Nothing was changed.",
                "quorate member list -c " + cluster);
    }
}
