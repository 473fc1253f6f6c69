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
        EndpointProbe second = laterAnswer(first, etcd.probe(endpoint, retry));
        if (retry.compareTo(deadline) > 0 && waitedForLeader(second)) {
            // The status is from the start of the long wait. A member that was just cut off has
            // forgotten its leader since then, and a slow one has not.
            return laterAnswer(second, etcd.probe(endpoint, deadline));
        }
        return second;
    }

    private static EndpointProbe laterAnswer(EndpointProbe earlier, EndpointProbe later) {
        return later.status().isEmpty() && earlier.status().isPresent() ? earlier : later;
    }

    private static boolean waitedForLeader(EndpointProbe probe) {
        return !probe.linearizable()
                && probe.status().flatMap(EndpointProbe.Status::leader).isPresent();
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
