package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// What the client endpoint of a host said when it was asked.
public sealed interface ProbeResult {
    /// No account of itself within the deadline.
    record NoResponse(String reason) implements ProbeResult {}

    /// Somebody else's member answers there.
    ///
    /// @param clusterId etcd's id of the cluster it belongs to
    /// @param expected that of the cluster whose member should answer
    record ForeignCluster(long clusterId, long expected) implements ProbeResult {
        public String told() {
            return "its endpoint belongs to cluster %016x, expected %016x"
                    .formatted(clusterId, expected);
        }
    }

    /// @param member the id under which it runs
    /// @param clusterId etcd's id of the cluster it belongs to
    /// @param leader absent when it knows none
    /// @param linearizable whether it served a read through the quorum
    /// @param serializable whether it served a read of its own data
    /// @param alarms that concern this member
    /// @param errors in etcd's words: all alarms of the cluster, too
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
