package dev.quorate.manager.state;

import dev.quorate.Problem;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.value.Incarnation;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A cluster's name, UID and lifecycle state, stored next to its spec.
///
/// @param uid a unique ID that is never reused
/// @param incarnation identifies the create or restore that the members descend from
/// @param createdAt the time of the request
/// @param origin the backup that was restored; empty for a new cluster
/// @param external whether the cluster was adopted. It is then `ACTIVE` or `RESTORING`, or
///   `DESTROYED` once it is forgotten.
public record ClusterRecord(
        int format,
        String name,
        String uid,
        Incarnation incarnation,
        Instant createdAt,
        State state,
        String origin,
        boolean external,
        Optional<InPlace> inPlace) {
    public static final int FORMAT = 1;

    /// The latest replacement of the cluster's data, as it was asked for. Its progress is observed.
    ///
    /// @param command the command line after `quorate` that resumes it
    /// @param revision the revision that was restored; 0 if it is unknown or not chosen yet
    /// @param served the first revision of the restored cluster; 0 if it is unknown
    /// @param previous the state that an undo returns to
    /// @param source for an undo or a quorum recovery, the state that it restores
    /// @param mismatch how the restored members differ from the snapshot, if the verification has
    ///   found a difference
    /// @param unfenced the hosts whose old members may have served clients after the plan was made
    public record InPlace(
            Instant at,
            Request request,
            String command,
            List<Placement> placements,
            long revision,
            long served,
            Previous previous,
            Optional<Previous> source,
            Optional<Problem> mismatch,
            Optional<List<String>> unfenced) {
        /// Creates a replacement that has not been verified.
        public InPlace(
                Instant at,
                Request request,
                String command,
                List<Placement> placements,
                long revision,
                long served,
                Previous previous,
                Optional<Previous> source) {
            this(
                    at,
                    request,
                    command,
                    placements,
                    revision,
                    served,
                    previous,
                    source,
                    Optional.empty(),
                    Optional.empty());
        }

        private InPlace withMismatch(String difference) {
            return new InPlace(
                    at,
                    request,
                    command,
                    placements,
                    revision,
                    served,
                    previous,
                    source,
                    Optional.of(new Problem(difference)),
                    unfenced);
        }

        public InPlace withRevisions(long restored, long firstServed) {
            return new InPlace(
                    at,
                    request,
                    command,
                    placements,
                    restored,
                    firstServed,
                    previous,
                    source,
                    mismatch,
                    unfenced);
        }

        public InPlace withUnfenced(List<String> hosts) {
            if (hosts.isEmpty()) {
                return this;
            }
            return new InPlace(
                    at,
                    request,
                    command,
                    placements,
                    revision,
                    served,
                    previous,
                    source,
                    mismatch,
                    Optional.of(List.copyOf(hosts)));
        }
    }

    /// An operator's request to replace the data. An equal request resumes an unfinished
    /// replacement.
    ///
    /// @param arguments the point to restore, the source or the spec file, as far as they were
    ///   given
    public record Request(Kind kind, String arguments) {
        public static final Request UNDO = new Request(Kind.UNDO, "");
        public static final Request RECOVERY = new Request(Kind.RECOVERY, "");

        /// The request of a replacement that was found on the hosts.
        public static final Request UNKNOWN = new Request(Kind.RESTORE, "");

        /// The commands that replace a cluster's data.
        public enum Kind {
            RESTORE,
            UNDO,
            RECOVERY
        }
    }

    /// The state of a cluster before an in-place restore.
    ///
    /// @param backup the ID of the backup in which it was saved, if that was possible
    public record Previous(Incarnation incarnation, Optional<String> backup) {}

    /// Creates the record of a cluster that was never restored in place.
    public ClusterRecord(
            int format,
            String name,
            String uid,
            Incarnation incarnation,
            Instant createdAt,
            State state,
            String origin,
            boolean external) {
        this(format, name, uid, incarnation, createdAt, state, origin, external, Optional.empty());
    }

    /// Creates the record of a managed cluster.
    public ClusterRecord(
            int format,
            String name,
            String uid,
            Incarnation incarnation,
            Instant createdAt,
            State state,
            String origin) {
        this(format, name, uid, incarnation, createdAt, state, origin, false);
    }

    /// The lifecycle states, in order.
    public enum State {
        /// The cluster is registered, but not all member IDs are recorded yet.
        BOOTSTRAPPING,
        ACTIVE,
        /// An in-place restore is replacing the members. The old ones never start again.
        RESTORING,
        /// The members are being stopped and their data quarantined.
        DESTROYING,
        DESTROYED
    }

    public ClusterRecord in(State next) {
        return new ClusterRecord(
                format, name, uid, incarnation, createdAt, next, origin, external, inPlace);
    }

    /// Returns the record with which an in-place restore begins.
    public ClusterRecord restoring(Incarnation newIncarnation, String from, InPlace restore) {
        return new ClusterRecord(
                format,
                name,
                uid,
                newIncarnation,
                createdAt,
                State.RESTORING,
                from,
                external,
                Optional.of(restore));
    }

    /// Returns the record of an in-place restore whose verification has found a difference.
    public ClusterRecord withMismatch(String difference) {
        return restoring(incarnation, origin, inPlace.orElseThrow().withMismatch(difference));
    }

    public boolean hasMismatch() {
        return state == State.RESTORING && inPlace.flatMap(InPlace::mismatch).isPresent();
    }

    /// Returns the incarnation and the members of the latest in-place restore.
    public Intent.Restore restore() {
        return new Intent.Restore(incarnation, inPlace.orElseThrow().placements());
    }
}
