package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;

import java.time.Duration;

/// Makes the calls of an observation, and retries a failed call once. On a busy machine, the first
/// attempt can spend its whole deadline on the connection, or waiting for a processor. A load
/// balancer may also have chosen a member that is down. On an overloaded machine, a timeout says
/// little about the member, so the retry gets much more time.
///
/// @param retry the deadline of the second attempt; zero for a control loop, whose next observation
///   is the retry
public record Probes(Etcd etcd, Duration retry) {
    /// The second deadline when the observation only serves another command, which a hung member
    /// delays.
    public static final Duration BRIEF = Duration.ofSeconds(2);

    /// The time that a member gets before it is reported as not responding.
    public static final Duration CONFIRM = Duration.ofSeconds(5);

    /// The deadline of a retry on an overloaded machine.
    static final Duration PATIENT = Duration.ofSeconds(20);

    EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        var first = etcd.probe(endpoint, deadline);
        if (retry.isZero()
                || (first.linearizable() && first.status().isPresent())
                || first.status().filter(EndpointProbe.Status::learner).isPresent()) {
            return first;
        }
        EndpointProbe second = laterAnswer(first, etcd.probe(endpoint, retryAfter(first.kind())));
        if (retry.compareTo(deadline) > 0 && waitedForLeader(second)) {
            // The status is from the start of the long wait. A member that was just cut off has
            // forgotten its leader since then, and a slow one has not.
            return laterAnswer(second, etcd.probe(endpoint, deadline));
        }
        return second;
    }

    private Duration retryAfter(EtcdException.Kind failure) {
        if (failure == EtcdException.Kind.DEADLINE && etcd.machineOverloaded()) {
            return PATIENT;
        }
        return retry;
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
            return etcd.members(endpoint, barrier, retryAfter(failed.kind()));
        }
    }
}
