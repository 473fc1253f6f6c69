package dev.quorate.backup.history;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Compares recorded states with the data of a running cluster.
@FunctionalInterface
public interface LiveContent {
    /// Stands for a cluster that cannot be asked.
    LiveContent UNAVAILABLE = _ -> Map.of();

    /// Returns whether the cluster's history has passed through each state. The result is empty if
    /// the cluster cannot be asked.
    Map<RecordedState, Agreement> compareAll(Collection<RecordedState> states)
            throws InterruptedException;

    default Agreement compare(RecordedState state) throws InterruptedException {
        return compareAll(List.of(state)).getOrDefault(state, Agreement.NOT_COMPARABLE);
    }

    /// Returns the content of a cluster, where one member sends a snapshot for each comparison.
    static LiveContent of(Cluster cluster) {
        return states -> {
            Optional<Ready> ready = prepare(cluster);
            return ready.isPresent() ? ready.get().content().compareAll(states) : Map.of();
        };
    }

    /// A member that was found to be up to date.
    ///
    /// @param content only downloads and reads the snapshot, so it can run beside other work. It
    ///   can compare the states that were recorded before [LiveContent#prepare] was called.
    /// @param bytes the space that it needs in the cluster's scratch directory
    record Ready(LiveContent content, long bytes) {}

    /// Chooses the member for one comparison. Returns empty if none can be asked, or if its
    /// snapshot does not fit.
    static Optional<Ready> prepare(Cluster cluster) throws InterruptedException {
        try {
            MemberSnapshot.Request request = MemberSnapshot.request(cluster);
            var key = new DigestKey(cluster.pki().signer());
            return Optional.of(
                    new Ready(states -> download(request, states, key), request.bytes()));
        } catch (EtcdException | IOException | OperatorException failed) {
            LoggerFactory.getLogger(LiveContent.class)
                    .debug("cannot compare with cluster {}", cluster.name(), failed);
            return Optional.empty();
        }
    }

    private static Map<RecordedState, Agreement> download(
            MemberSnapshot.Request request, Collection<RecordedState> states, DigestKey key)
            throws InterruptedException {
        try (var snapshot = request.download()) {
            return SnapshotDigests.compare(snapshot.file(), OptionalLong.empty(), states, key);
        } catch (EtcdException | IOException | OperatorException failed) {
            LoggerFactory.getLogger(LiveContent.class)
                    .debug("cannot compare with member {}", request.member(), failed);
            return Map.of();
        }
    }
}
