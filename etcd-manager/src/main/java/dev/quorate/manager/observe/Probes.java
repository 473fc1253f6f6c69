package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;

import java.time.Duration;

/// Makes the calls of an observation, and retries a call that timed out once. On a busy machine,
/// the first attempt can spend its whole deadline on the connection, or waiting for a processor.
///
/// @param retry false for a control loop, whose next observation is the retry
public record Probes(Etcd etcd, boolean retry) {
    private static final Duration RETRY_MAX = Duration.ofSeconds(2);

    /// Returns the deadline of the second attempt. It is limited, because a hung member costs both.
    public static Duration retryDeadline(Duration first) {
        return first.compareTo(RETRY_MAX) < 0 ? first : RETRY_MAX;
    }

    EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        var first = etcd.probe(endpoint, deadline);
        if (!retry || !first.timedOut()) {
            return first;
        }
        var second = etcd.probe(endpoint, retryDeadline(deadline));
        return second.timedOut() && second.status().isEmpty() ? first : second;
    }

    MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            return etcd.members(endpoint, barrier, deadline);
        } catch (EtcdException failed) {
            if (!retry || failed.kind() != EtcdException.Kind.DEADLINE) {
                throw failed;
            }
            return etcd.members(endpoint, barrier, retryDeadline(deadline));
        }
    }
}
