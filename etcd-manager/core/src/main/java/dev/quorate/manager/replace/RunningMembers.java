package dev.quorate.manager.replace;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.EndpointView;

import java.util.List;
import java.util.stream.Stream;

/// The members whose etcd process is running, according to their hosts.
///
/// @param voters the number of all voters, running or not
public record RunningMembers(int voters, List<Member> running) {
    /// @param clientUrl the URL at which the member serves clients
    /// @param responds whether the member has answered this machine
    public record Member(String host, String clientUrl, boolean responds) {}

    /// Refuses if the running members could have a quorum that this machine cannot see.
    ///
    /// @param view says why a member did not respond
    public void requireNoHiddenQuorum(String cluster, ClusterView view) {
        List<Member> silent = running.stream().filter(member -> !member.responds()).toList();
        if (2 * running.size() <= voters || silent.isEmpty()) {
            return;
        }
        String hosts = String.join(", ", silent.stream().map(Member::host).toList());
        throw ErrorCode.QUORUM_UNCONFIRMED.error(
                "cannot tell whether cluster \"%s\" has quorum: etcd is running on %s, but does not respond to this machine%s"
                        .formatted(cluster, hosts, problemOf(silent.getFirst(), view)),
                diagnosis(cluster, silent.getFirst()));
    }

    /// Returns why a member did not respond, after a colon, or an empty string.
    private static String problemOf(Member silent, ClusterView view) {
        Stream<String> ofHost =
                view.hosts().stream()
                        .filter(at -> at.name().equals(silent.host()))
                        .flatMap(at -> at.probeError().stream())
                        .map(Problem::text);
        Stream<String> ofEndpoint =
                view.endpoints().stream()
                        .filter(at ->
                                at.answered().isEmpty()
                                        && at.url().toString().equals(silent.clientUrl()))
                        .map(EndpointView::problem);
        return Stream.concat(ofHost, ofEndpoint)
                .findFirst()
                .map(problem -> ": " + problem)
                .orElse("");
    }

    /// Returns the steps that tell a hung member from an unreachable one. The request needs no
    /// client certificate, because a process that hangs does not even reject the handshake.
    private static Remedy diagnosis(String cluster, Member silent) {
        Remedy askLocally =
                Remedy.shell("curl -ksS --max-time 5")
                        .with(silent.clientUrl() + "/version")
                        .comment("on host " + silent.host());
        return askLocally
                .then(
                        Remedy.check(
                                "unless that times out or is refused, etcd works and may be serving"
                                        + " clients; repair the path from this machine, and run:"))
                .then(Subcommand.CLUSTER_STATUS.on(cluster))
                .then(
                        Remedy.check(
                                "otherwise, etcd hangs or keeps exiting; to stop the members and"
                                        + " continue, run:"))
                .then(Remedy.repeat().overriding(SafetyCheck.SILENT_MEMBERS));
    }
}
