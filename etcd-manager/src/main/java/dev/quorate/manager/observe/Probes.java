package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;

import java.time.Duration;

/// Makes the calls of an observation, and retries a failed call once. On a busy machine, the first
/// attempt can spend its whole deadline on the connection, or waiting for a processor. A load
/// balancer may also have chosen a member that is down.
///
/// @param retry the deadline of the second attempt; zero for a control loop, whose next observation
///   is the retry
public record Probes(Etcd etcd, Duration retry) {
    /// The second deadline when the observation only serves another command, which a hung member
    /// delays.
    public static final Duration BRIEF = Duration.ofSeconds(2);

    /// The time that a member gets before it is reported as not responding.
    public static final Duration CONFIRM = Duration.ofSeconds(5);

    EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        var first = etcd.probe(endpoint, deadline);
        if (retry.isZero()
                || (first.linearizable() && first.status().isPresent())
                || first.status().filter(EndpointProbe.Status::learner).isPresent()) {
            return first;
        }
        var second = etcd.probe(endpoint, retry);
        return second.status().isEmpty() && first.status().isPresent() ? first : second;
    }

    MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            return etcd.members(endpoint, barrier, deadline);
        } catch (EtcdException failed) {
            if (retry.isZero() || failed.kind() != EtcdException.Kind.DEADLINE) {
                throw failed;
            }
            return etcd.members(endpoint, barrier, retry);
        }
    }
}
