package dev.quorate.backup.status;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/// The progress of the daemon's copy to a cluster's secondary store.
///
/// @param store the store's ID
/// @param currentAsOf the secondary has everything that the primary had at this time
/// @param problem why the last copy failed or was incomplete, or an empty string
/// @param prunedAt when retention last started there
/// @param pruneProblem why that failed, or an empty string
public record SecondaryStatus(
        int format,
        String store,
        Optional<Instant> currentAsOf,
        String problem,
        Instant prunedAt,
        String pruneProblem) {
    /// Long enough to copy a large snapshot.
    public static final Duration LAG_MAX = Duration.ofMinutes(10);

    /// The record of drills, which another thread or process writes.
    ///
    /// @param last whether the last drill used the secondary store
    /// @param problem why the last drill there failed, or an empty string
    public record Drills(int format, String store, boolean last, String problem) {
        public static Drills read(StoredClusterState state, StoreAddress store) throws IOException {
            return file(state)
                    .readIfValid()
                    .filter(drills -> drills.store.equals(store.id()))
                    .orElse(new Drills(1, store.id(), false, ""));
        }

        public void record(StoredClusterState state, boolean secondary, String result)
                throws IOException {
            file(state).write(new Drills(format, store, secondary, secondary ? result : problem));
        }

        private static StateRecord<Drills> file(StoredClusterState state) {
            return state.record("secondary-drills.json", Drills.class);
        }
    }

    /// @param id differs for each request
    record ComparisonRequest(int format, String id) {
        static StateRecord<ComparisonRequest> file(StoredClusterState state) {
            return state.record("secondary-request.json", ComparisonRequest.class);
        }
    }

    /// Asks the daemon to compare both stores, because a command has uploaded an object.
    public static void requestComparison(StoredClusterState state) {
        try {
            ComparisonRequest.file(state)
                    .write(
                            new ComparisonRequest(1, UUID.randomUUID().toString()),
                            StateStore.Durability.NONE);
        } catch (IOException | OperatorException _) {
            // The upload has succeeded, and the hourly comparison finds it.
        }
    }

    /// Returns a value that changes with each [#requestComparison].
    public static Optional<String> lastRequest(StoredClusterState state) throws IOException {
        return ComparisonRequest.file(state).readIfValid().map(ComparisonRequest::id);
    }

    /// Returns the initial status if nothing is recorded for this store.
    public static SecondaryStatus read(StoredClusterState state, StoreAddress store)
            throws IOException {
        return file(state)
                .readIfValid()
                .filter(status -> status.store.equals(store.id()))
                .orElse(
                        new SecondaryStatus(
                                1, store.id(), Optional.empty(), "", Instant.EPOCH, ""));
    }

    /// Records a copy after which this store has everything up to a time.
    public SecondaryStatus copied(Instant complete, String result) {
        return new SecondaryStatus(
                format, store, Optional.of(complete), result, prunedAt, pruneProblem);
    }

    /// Records a copy that failed or was incomplete.
    public SecondaryStatus copiedPartly(String result) {
        return new SecondaryStatus(format, store, currentAsOf, result, prunedAt, pruneProblem);
    }

    public SecondaryStatus pruned(Instant start, String result) {
        return new SecondaryStatus(format, store, currentAsOf, problem, start, result);
    }

    public void write(StoredClusterState state) throws IOException {
        file(state).write(this, StateStore.Durability.NONE);
    }

    private static StateRecord<SecondaryStatus> file(StoredClusterState state) {
        return state.record("secondary.json", SecondaryStatus.class);
    }
}
