package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// The result of probing one member. Each of its checks can fail independently.
///
/// @param status the status that the member reported
/// @param linearizable whether a linearizable read succeeded; always false for a learner, which
///   does not serve them
/// @param serializable whether a serializable (local) read succeeded
/// @param alarms the active alarms (`NOSPACE`, `CORRUPT`) that apply to this member; taken from
///   `status`, so unknown if that is missing
/// @param problem the error of the first failed check; empty if all succeeded
/// @param kind the kind of that error; `OTHER` if there is none
public record EndpointProbe(
        Optional<Status> status,
        boolean linearizable,
        boolean serializable,
        List<String> alarms,
        String problem,
        EtcdException.Kind kind) {
    public EndpointProbe {
        alarms = List.copyOf(alarms);
    }

    /// Creates a result in which no check timed out or was refused.
    public EndpointProbe(
            Optional<Status> status,
            boolean linearizable,
            boolean serializable,
            List<String> alarms,
            String problem) {
        this(status, linearizable, serializable, alarms, problem, EtcdException.Kind.OTHER);
    }

    /// Returns the result for a member that returned no status.
    public static EndpointProbe unanswered(String problem, EtcdException.Kind kind) {
        return new EndpointProbe(Optional.empty(), false, false, List.of(), problem, kind);
    }

    /// The response to Maintenance.Status, including its header. Sizes are in bytes.
    ///
    /// @param leader empty if this member knows no leader
    /// @param storageVersion empty before 3.6
    public record Status(
            long clusterId,
            MemberId member,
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
            List<String> errors) {
        public Status {
            errors = List.copyOf(errors);
        }
    }
}
