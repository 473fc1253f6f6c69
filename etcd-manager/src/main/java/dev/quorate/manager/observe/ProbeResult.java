package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// The result of probing a host's client endpoint.
public sealed interface ProbeResult {
    /// The endpoint returned no status within the deadline.
    record NoResponse(String reason, EtcdException.Kind kind) implements ProbeResult {
        public NoResponse(String reason) {
            this(reason, EtcdException.Kind.UNREACHABLE);
        }
    }

    /// Returns the result if a server answered and one side refused the other. etcd may then be
    /// healthy.
    default Optional<NoResponse> refusal() {
        return this instanceof NoResponse failed
                        && (failed.kind().concernsTls()
                                || failed.kind() == EtcdException.Kind.DENIED
                                || failed.kind() == EtcdException.Kind.UNSUPPORTED)
                ? Optional.of(failed)
                : Optional.empty();
    }

    default boolean handshakeFailed() {
        return this instanceof NoResponse failed && failed.kind().handshakeFailed();
    }

    /// Returns whether a longer deadline could have shown a healthy voter.
    default boolean late() {
        return switch (this) {
            case NoResponse failed -> failed.kind() == EtcdException.Kind.DEADLINE;
            case Answered status ->
                    !status.linearizable() && !status.learner() && status.leader().isPresent();
            case ForeignCluster _ -> false;
        };
    }

    /// The result for a response that is discarded, because it may be from another cluster.
    static ProbeResult unidentified() {
        return new NoResponse("cannot identify the responding etcd while a host is unreachable");
    }

    /// A member of another cluster responded.
    ///
    /// @param clusterId the ID of that cluster
    /// @param expected the ID of the observed cluster
    record ForeignCluster(long clusterId, long expected) implements ProbeResult {
        public String describe() {
            return "its endpoint belongs to cluster %016x, expected %016x"
                    .formatted(clusterId, expected);
        }
    }

    /// A member's status.
    ///
    /// @param leader empty if the member knows no leader
    /// @param linearizable whether it served a linearizable read
    /// @param serializable whether it served a serializable read
    /// @param alarms the alarms of this member
    /// @param errors etcd's error strings, which include all alarms of the cluster
    record Answered(
            MemberId member,
            long clusterId,
            Optional<MemberId> leader,
            boolean learner,
            long raftTerm,
            long raftIndex,
            long appliedIndex,
            long revision,
            String version,
            String storageVersion,
            long dbSize,
            long dbSizeInUse,
            boolean linearizable,
            boolean serializable,
            List<String> alarms,
            List<String> errors)
            implements ProbeResult {
        public Answered {
            alarms = List.copyOf(alarms);
            errors = List.copyOf(errors);
        }
    }
}
