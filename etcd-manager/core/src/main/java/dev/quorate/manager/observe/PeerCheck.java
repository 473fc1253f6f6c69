package dev.quorate.manager.observe;

import dev.quorate.Problem;
import dev.quorate.manager.etcd.EtcdException;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds the dead ones among the members that advertise only loopback client URLs, by their peer
/// URLs.
///
/// The check only ever makes a state worse. A member whose peer URL responds stays `UNKNOWN`,
/// because it may be partitioned or serve another cluster. Silence counts only if another member's
/// peer URL responds, because a firewall may close the peer ports to this machine.
record PeerCheck(Probes probes, MemberUrls urls, FanOut fanOut) {
    /// Returns the members, with the dead ones as `UNRESPONSIVE`.
    List<MemberView> apply(List<MemberView> members, Duration deadline)
            throws InterruptedException {
        List<MemberView> peers =
                members.stream().filter(seen -> urls.peer(seen.member()).isPresent()).toList();
        if (peers.stream().noneMatch(PeerCheck::isHidden)) {
            return members;
        }
        Map<MemberView, String> silent = failures(peers, Probes.BRIEF);
        if (silent.size() == peers.size()) {
            return members;
        }
        List<MemberView> suspects = silent.keySet().stream().filter(PeerCheck::isHidden).toList();
        if (quorumDependsOn(suspects, members)) {
            return members;
        }
        Map<MemberView, String> dead =
                failures(suspects, probes.retry().isZero() ? deadline : probes.retry());
        var checked = new ArrayList<>(members);
        dead.forEach(
                (seen, problem) -> checked.set(members.indexOf(seen), unresponsive(seen, problem)));
        return checked;
    }

    private static boolean isHidden(MemberView seen) {
        List<URI> clients = MemberUrls.parse(seen.member().clientUrls()).toList();
        return seen.state() == MemberView.State.UNKNOWN
                && !clients.isEmpty()
                && clients.stream().allMatch(MemberUrls::isLoopback);
    }

    /// Returns whether a linearizable read has shown that some of the suspects are alive.
    private static boolean quorumDependsOn(List<MemberView> suspects, List<MemberView> members) {
        List<MemberView> voters =
                members.stream().filter(seen -> !seen.member().learner()).toList();
        int others = (int) voters.stream().filter(seen -> !suspects.contains(seen)).count();
        return voters.stream().anyMatch(MemberView::healthy)
                && !new Quorum(voters.size(), others).held();
    }

    private static MemberView unresponsive(MemberView seen, String problem) {
        URI client = MemberUrls.parse(seen.member().clientUrls()).findFirst().orElseThrow();
        var endpoint =
                new EndpointView(
                        client,
                        new ProbeResult.NoResponse("its peer URL does not respond: " + problem));
        return new MemberView(
                seen.member(), seen.host(), MemberView.State.UNRESPONSIVE, Optional.of(endpoint));
    }

    private Map<MemberView, String> failures(List<MemberView> members, Duration deadline)
            throws InterruptedException {
        List<Optional<Problem>> problems = fanOut.map(members, seen -> ping(seen, deadline));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        var failures = new LinkedHashMap<MemberView, String>();
        for (int i = 0; i < members.size(); i++) {
            MemberView seen = members.get(i);
            problems.get(i).ifPresent(problem -> failures.put(seen, problem.text()));
        }
        return failures;
    }

    private Optional<Problem> ping(MemberView seen, Duration deadline) {
        try {
            probes.etcd().pingPeer(urls.peer(seen.member()).orElseThrow(), deadline);
            return Optional.empty();
        } catch (EtcdException silent) {
            return Optional.of(new Problem(String.valueOf(silent.getMessage())));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return Optional.of(new Problem("interrupted"));
        }
    }
}
