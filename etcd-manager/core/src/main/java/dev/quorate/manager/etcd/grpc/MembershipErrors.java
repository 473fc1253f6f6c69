package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.Refusal;

import io.grpc.Status;
import io.grpc.StatusException;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Classifies a failed membership change as definitely refused or unknown.
///
/// The error text decides, as in etcd's own client (`api/v3rpc/rpctypes/error.go`). The texts have
/// been stable since 3.4, but the codes have not (`not supported for learner` was UNAVAILABLE until
/// 3.5 and is FAILED_PRECONDITION since).
final class MembershipErrors {
    private static final Map<String, Refusal> REFUSALS =
            Map.of(
                    "etcdserver: can only promote a learner member which is in sync with leader",
                    Refusal.LEARNER_NOT_READY,
                    "etcdserver: unhealthy cluster",
                    Refusal.UNHEALTHY,
                    "etcdserver: re-configuration failed due to not enough started members",
                    Refusal.UNHEALTHY,
                    "etcdserver: too many learner members in cluster",
                    Refusal.TOO_MANY_LEARNERS,
                    "etcdserver: Peer URLs already exists",
                    Refusal.PEER_URL_EXISTS,
                    // A member ID is derived from the peer URLs and the time in seconds, so this is
                    // the same URL added twice within a second.
                    "etcdserver: member ID already exist",
                    Refusal.PEER_URL_EXISTS,
                    "etcdserver: member not found",
                    Refusal.MEMBER_NOT_FOUND,
                    "etcdserver: not leader",
                    Refusal.NO_LEADER,
                    "etcdserver: rpc not supported for learner",
                    Refusal.OTHER,
                    "etcdserver: not capable",
                    Refusal.OTHER);

    /// Codes that etcd returns before it proposes a request, or after the cluster has rejected it.
    /// Other codes, such as UNKNOWN and UNAVAILABLE, are also used for requests that were in
    /// flight.
    private static final Set<Status.Code> REFUSING =
            Set.of(
                    Status.Code.INVALID_ARGUMENT,
                    Status.Code.NOT_FOUND,
                    Status.Code.FAILED_PRECONDITION,
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.UNAUTHENTICATED,
                    Status.Code.UNIMPLEMENTED);

    /// Returned if the learner is already a voter. A follower forwards a promotion to the leader
    /// and retries (`server/etcdserver/server.go`, PromoteMember), so this error can result from
    /// its own successful attempt. The same is true of `no leader`, which is UNAVAILABLE anyway.
    private static final String NO_LEARNER = "etcdserver: can only promote a learner member";

    private MembershipErrors() {}

    /// @param call the name of the request, for the message
    /// @param sent whether the request may have left this process
    static ChangeOutcome ofFailure(
            Endpoint endpoint, String call, Duration deadline, StatusException e, boolean sent) {
        var message = GrpcFailures.reason(GrpcFailures.of(endpoint, call, deadline, e));
        if (!sent) {
            return new ChangeOutcome.Refused(Refusal.NOT_SENT, message);
        }
        return refusal(e.getStatus())
                .<ChangeOutcome>map(kind -> new ChangeOutcome.Refused(kind, message))
                .orElseGet(() -> new ChangeOutcome.Unknown(message));
    }

    private static Optional<Refusal> refusal(Status status) {
        var words = GrpcFailures.errorText(status);
        if (words.equals(NO_LEARNER)) {
            return Optional.empty();
        }
        if (GrpcFailures.isDeniedByServer(status)) {
            return Optional.of(Refusal.DENIED);
        }
        var refused = REFUSING.contains(status.getCode());
        return Optional.ofNullable(REFUSALS.get(words))
                .or(() -> refused ? Optional.of(Refusal.OTHER) : Optional.empty());
    }
}
