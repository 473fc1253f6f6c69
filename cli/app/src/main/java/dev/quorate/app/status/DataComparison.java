package dev.quorate.app.status;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The result of the daemon's last HashKV comparison.
///
/// @param differing the members that differ from the majority; all compared members if there is no
///   majority
/// @param majority whether a majority of the voters had the same hash
public record DataComparison(
        int format, Instant at, long revision, List<MemberId> differing, boolean majority) {
    public static final int FORMAT = 1;

    public static StateRecord<DataComparison> file(StoredClusterState state) {
        return state.record("hashkv.json", DataComparison.class);
    }

    /// Returns the mismatch, unless its members have since been removed.
    Optional<Condition> condition(ClusterSpec spec, ClusterView view) {
        var members =
                differing.stream()
                        .flatMap(id -> view.member(id).stream())
                        .map(seen -> seen.member().label())
                        .toList();
        if (members.size() < (majority ? 1 : 2)) {
            return Optional.empty();
        }
        var message =
                majority
                        ? "the data of %s differs from the other members (HashKV at revision %d)"
                        : "the data of %s differs, and no majority agrees (HashKV at revision %d)";
        var remedy =
                spec.external().isPresent()
                        ? "quorate dr runbook -c " + spec.name()
                        : majority
                                ? "quorate member replace %s -c %s"
                                        .formatted(members.getFirst(), spec.name())
                                : "quorate etcdctl -c %s -- endpoint hashkv --cluster"
                                        .formatted(spec.name());
        return Optional.of(
                Condition.of(
                                Condition.Type.DATA_MISMATCH,
                                message.formatted(String.join(", ", members), revision))
                        .withRemedy(remedy));
    }
}
