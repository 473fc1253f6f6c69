package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.app.status.Conditions.Diagnosis;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExternalObserver;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.RestoreSuggestion;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Evaluates the conditions that concern quorum, members, hosts and alarms.
final class Availability {
    private Availability() {}

    static List<Condition> of(ClusterSpec spec, ClusterView view, Diagnosis diagnosis) {
        var members = MemberStatus.of(view, diagnosis.stopped());
        var quorum = view.quorum();
        var external = spec.external().isPresent();
        var silent = members.stream().filter(MemberStatus::late).toList();
        var onlySilent =
                members.stream()
                        .allMatch(member ->
                                member.late() || member.state() == MemberStatus.State.HEALTHY);
        var repair =
                external
                        ? (spec.external().orElseThrow().restoresOnHosts()
                                                && view.answers().stream()
                                                        .noneMatch(
                                                                ProbeResult.Answered::linearizable)
                                        ? RestoreSuggestion.withIdentity(
                                                        "quorate dr recover-quorum -c "
                                                                + spec.name(),
                                                        spec)
                                                + "\n"
                                        : "")
                                + "quorate dr runbook -c "
                                + spec.name()
                        : diagnosis
                                .remedy()
                                .orElseGet(() -> repairCommand(spec.name(), view, members));
        var refusal =
                view.probes().values().stream()
                        .flatMap(probe -> probe.refusal().stream())
                        .findFirst();
        // Whatever refuses access is not lost, so nothing is repaired or recovered before access
        // works.
        var access =
                silent.stream()
                        .flatMap(member -> accessRemedy(spec, view, member).stream())
                        .findFirst()
                        .or(() ->
                                refusal.filter(_ -> view.answers().isEmpty())
                                        .map(found -> accessRemedy(spec, found)))
                        .or(() ->
                                view.hosts().stream()
                                        .filter(_ -> members.isEmpty())
                                        .flatMap(host -> host.sshRemedy().stream())
                                        .findFirst());
        // A member that does not answer in time may be healthy, so it is no reason for a change.
        var remedy =
                access.orElseGet(() ->
                        onlySilent && !silent.isEmpty() && !external
                                ? inspectCommand(spec.name(), view, silent.getFirst())
                                : repair);
        // A linearizable read needs a quorum, even if too few members answered this machine.
        // A member without quorum forgets its leader within an election timeout.
        var serving =
                view.answers().stream()
                        .anyMatch(answer ->
                                answer.linearizable()
                                        || (onlySilent && answer.leader().isPresent()));
        var conditions = new ArrayList<Condition>();
        if (view.answers().isEmpty() && refusal.isPresent()) {
            conditions.add(
                    Condition.of(
                            Type.ACCESS_REFUSED,
                            "etcd answers, but Quorate cannot use it: " + refusal.get().reason()));
        } else if (view.answers().isEmpty()) {
            conditions.add(
                    Condition.of(
                            Type.UNREACHABLE,
                            view.hosts().stream().anyMatch(HostView::superseded)
                                    ? "no restored member is responding"
                                    : "no member is responding" + view.endpointProblem()));
        } else if (view.membership().isEmpty()) {
            conditions.add(
                    Condition.of(
                            serving ? Type.UNREACHABLE : Type.QUORUM_LOST,
                            "no member returned the member list"));
        } else if (!quorum.held()
                && !(serving && quorum.healthy() + silent.size() >= quorum.required())) {
            conditions.add(Condition.of(Type.QUORUM_LOST, "quorum is lost"));
        } else if (quorum.faultTolerance() == 0
                && quorum.healthy() < quorum.voters()
                && !view.partlyObserved()) {
            conditions.add(
                    Condition.of(Type.NO_FAILURE_TOLERANCE, "the next failure loses quorum"));
        }
        conditions.replaceAll(condition -> condition.withRemedy(remedy));
        for (var alarm : view.alarms().keySet()) {
            conditions.add(
                    Condition.of(
                                    Type.ALARM,
                                    alarm,
                                    "etcd rejects writes: it raised a %s alarm".formatted(alarm))
                            .withRemedy(
                                    alarm.equals(Alarm.NOSPACE)
                                            ? "quorate cluster defrag -c " + spec.name()
                                            : repair));
        }
        if (spec instanceof ManagedSpec managed
                && view.membership().isPresent()
                && quorum.voters() < managed.members()) {
            conditions.add(
                    Condition.of(
                                    Type.MEMBERS_MISSING,
                                    "the cluster has %s, the spec requires %d"
                                            .formatted(
                                                    Text.count(quorum.voters(), "voter"),
                                                    managed.members()))
                            .withRemedy(repair));
        }
        for (var endpoint : view.endpoints()) {
            if (endpoint.probe() instanceof ProbeResult.NoResponse(var reason, var _)
                    && reason.endsWith(ExternalObserver.SUPERSEDED)) {
                var host = endpoint.url().getHost();
                conditions.add(
                        Condition.of(Type.MEMBER_UNHEALTHY, host, "etcd at " + reason)
                                .withRemedy(
                                        "sudo %s  # on %s"
                                                .formatted(
                                                        spec.external().orElseThrow().stopCommand(),
                                                        host)));
            }
        }
        int hosts = external ? spec.accessibleHosts().size() : 0;
        if (view.membership().isPresent() && 2 * view.members().size() <= hosts) {
            conditions.add(
                    Condition.of(
                                    Type.MEMBERS_MISSING,
                                    "the cluster has %s, but the spec has %d hosts; a node that lost its data may have bootstrapped an empty cluster"
                                            .formatted(
                                                    Text.count(view.members().size(), "member"),
                                                    hosts))
                            .withRemedy(
                                    "quorate dr recover-quorum -c %1$s --from MEMBER --dry-run  # with a member that still has the data\nquorate cluster apply -c %1$s -f SPEC  # or, if you removed the members, without their hosts"
                                            .formatted(spec.name())));
        }
        var unknown =
                members.stream()
                        .filter(member -> external && member.state() == MemberStatus.State.UNKNOWN)
                        .toList();
        if (!unknown.isEmpty()) {
            // One condition for all, because a load balancer changes which members these are.
            conditions.add(
                    Condition.of(
                            Type.MEMBER_UNREACHABLE,
                            "the health of %s is unknown: %s never been reachable from this machine at %s"
                                    .formatted(
                                            Incident.names(
                                                    unknown.stream()
                                                            .map(MemberStatus::label)
                                                            .toList()),
                                            unknown.size() == 1 ? "it has" : "they have",
                                            unknown.size() == 1
                                                    ? "its own address"
                                                    : "their own addresses")));
        }

        var quorumLost = conditions.stream().anyMatch(each -> each.type() == Type.QUORUM_LOST);
        for (var member : members) {
            // A member that only lacks the others has no fault of its own.
            var lacksQuorum =
                    quorumLost
                            && member.responded()
                            && (member.state() == MemberStatus.State.LEADERLESS
                                    || member.state() == MemberStatus.State.SLOW);
            if (member.state() != MemberStatus.State.HEALTHY
                    && !lacksQuorum
                    && !unknown.contains(member)
                    && !(external && member.state() == MemberStatus.State.LEARNING)) {
                var logs =
                        member.state() == MemberStatus.State.CRASHED && quorum.held()
                                ? "quorate member logs %s -c %s\n"
                                        .formatted(member.label(), spec.name())
                                : "";
                conditions.add(
                        Condition.of(Type.MEMBER_UNHEALTHY, member.label(), describe(member, view))
                                .withRemedy(
                                        accessRemedy(spec, view, member)
                                                .orElseGet(() ->
                                                        member.late() && !external
                                                                ? inspectCommand(
                                                                        spec.name(), view, member)
                                                                : logs + remedy)));
            }
        }
        return conditions;
    }

    /// Reports the servers that cannot be inspected, unless the condition of their member says so.
    static List<Condition> ssh(ClusterSpec spec, ClusterView view) {
        var conditions = new ArrayList<Condition>();
        var reported =
                MemberStatus.of(view, Set.of()).stream()
                        .filter(member -> !member.responded())
                        .map(MemberStatus::host)
                        .toList();
        for (var host : view.hosts()) {
            if (!host.spec().local() && !host.reachable() && !reported.contains(host.name())) {
                var message =
                        "%s host %s%s: %s"
                                .formatted(
                                        host.sshRemedy().isPresent()
                                                ? "cannot log in to"
                                                : "SSH is unreachable on",
                                        host.name(),
                                        host.answered().isPresent() ? " (etcd responds)" : "",
                                        host.inspectionError());
                conditions.add(
                        Condition.of(Type.SSH_UNREACHABLE, host.name(), message)
                                .withRemedy(
                                        host.sshRemedy()
                                                .orElse("quorate host check -c " + spec.name())));
            }
        }
        return conditions;
    }

    private static Optional<ProbeResult.NoResponse> refusal(ClusterView view, MemberStatus member) {
        return member.clientUrl()
                .filter(_ -> !member.responded())
                .map(view.probes()::get)
                .flatMap(ProbeResult::refusal);
    }

    /// Returns the steps that restore access, if a member's etcd or host answers but cannot be
    /// used.
    private static Optional<String> accessRemedy(
            ClusterSpec spec, ClusterView view, MemberStatus member) {
        return view.host(member.host())
                .filter(_ -> !member.responded())
                .flatMap(HostView::sshRemedy)
                .or(() -> refusal(view, member).map(found -> accessRemedy(spec, found)));
    }

    private static String accessRemedy(ClusterSpec spec, ProbeResult.NoResponse refusal) {
        var tls = refusal.kind() == EtcdException.Kind.UNTRUSTED;
        if (spec.external().isEmpty()) {
            return tls
                    ? "quorate certs status -c %1$s\nquorate certs renew -c %1$s  # installs new certificates"
                            .formatted(spec.name())
                    : AccessDenied.remedy(spec.name());
        }
        var external = spec.external().get();
        var files =
                tls
                        ? Stream.concat(
                                external.caFile().stream(),
                                external.client().stream()
                                        .flatMap(client ->
                                                Stream.of(client.certFile(), client.keyFile())))
                        : external.login().stream()
                                .map(ExternalSpec.Login::passwordFile)
                                .filter(_ -> refusal.kind() == EtcdException.Kind.DENIED);
        var update =
                external.refreshCommand(spec.name())
                        .filter(_ -> tls)
                        .or(() ->
                                files.map(Object::toString)
                                        .reduce((one, other) -> one + ", " + other)
                                        .map("put etcd's current credentials into "::concat));
        return update.map(step -> step + "\n").orElse("")
                + "quorate cluster apply -c %s -f COPY  # if a copy of the spec needs other endpoints, TLS files or a login"
                        .formatted(spec.name());
    }

    /// Says which of SSH and etcd fail for a member.
    private static String describe(MemberStatus member, ClusterView view) {
        var server =
                view.host(member.host())
                        .filter(host -> !host.spec().local() && host.answered().isEmpty());
        var volume =
                view.host(member.host()).map(host -> host.diagnostics().otherVolume()).orElse("");
        if (member.state() == MemberStatus.State.UNKNOWN && !volume.isEmpty()) {
            return "%s lacks its data volume: %s".formatted(member.label(), volume);
        }
        if (view.host(member.host())
                .filter(host -> host.superseded() && host.running())
                .isPresent()) {
            return member.label()
                    + " is still running with the data from before the restore, and may accept"
                    + " writes that the restore discards";
        }
        var refusal = refusal(view, member);
        if (refusal.isPresent()) {
            return "%s is running, but Quorate cannot use it: %s"
                    .formatted(member.label(), refusal.get().reason());
        }
        if (server.isEmpty()
                || (server.get().reachable() && member.state() != MemberStatus.State.UNREACHABLE)) {
            return member.describe();
        }
        return member.label()
                + (server.get().reachable()
                        ? " is running, but etcd is unreachable"
                        : server.get().sshRemedy().isPresent()
                                ? " is unreachable, and " + server.get().inspectionError()
                                : " is unreachable: neither SSH nor etcd responds");
    }

    private static String inspectCommand(String cluster, ClusterView view, MemberStatus member) {
        var server =
                view.host(member.host()).filter(host -> !host.spec().local() && !host.reachable());
        if (server.isEmpty()) {
            return "quorate member logs %s -c %s".formatted(member.label(), cluster);
        }
        var check = "quorate host check -c " + cluster;
        // If no server is reachable, the cause is probably on this machine.
        if (server.get().answered().isPresent()
                || view.hosts().stream().noneMatch(HostView::reachable)) {
            return check;
        }
        // A host that answers is not lost.
        return !view.quorum().held()
                        && view.hosts().stream()
                                .anyMatch(host ->
                                        host.sshRemedy().isPresent() && host.answered().isEmpty())
                ? check
                : view.quorum().held()
                        ? "%s\nquorate member replace %s -c %s  # if its host is lost"
                                .formatted(check, member.label(), cluster)
                        : "%s\nquorate dr recover-quorum -c %s  # if the hosts are lost"
                                .formatted(check, cluster);
    }

    private static String repairCommand(
            String cluster, ClusterView view, List<MemberStatus> members) {
        var quorum = view.quorum();
        // `cluster apply` can do nothing about a server that it cannot reach.
        if (view.hosts().stream().noneMatch(host -> host.spec().local() || host.reachable())) {
            return "quorate host check -c " + cluster;
        }
        return members.stream()
                .filter(member -> quorum.held() && member.needsReplacement())
                .findFirst()
                .map(member -> "quorate member replace %s -c %s".formatted(member.label(), cluster))
                .orElse("quorate cluster apply -c " + cluster);
    }
}
