package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.Intent.Placement;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A cluster's identity and lifecycle state, stored next to its spec.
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
        String incarnation,
        Instant createdAt,
        State state,
        String origin,
        boolean external,
        Optional<InPlace> inPlace) {
    public static final int FORMAT = 1;

    /// The latest in-place restore, with everything needed to resume or undo it.
    ///
    /// @param request identifies the source, so that the same request resumes the restore
    /// @param command the command line after `quorate`
    /// @param revision the revision that was restored
    /// @param served the first revision of the restored cluster
    /// @param superseded all earlier incarnations. They are listed because an unknown incarnation
    ///   may be newer than this record, if the state directory was recovered from a copy.
    /// @param previous the state that an undo returns to
    /// @param source for an undo, the state that it restores
    /// @param held the backups that were saved by this restore, or by unfinished ones before it
    /// @param expired the backups whose holds are released when this restore finishes
    public record InPlace(
            Instant at,
            String request,
            String command,
            List<Placement> placements,
            long revision,
            long served,
            List<String> superseded,
            Previous previous,
            Optional<Previous> source,
            List<String> held,
            List<String> expired) {}

    /// The state of a cluster before an in-place restore.
    ///
    /// @param backup the ID of the backup in which it was saved, if that was possible
    public record Previous(String incarnation, Optional<String> backup) {}

    /// Creates the record of a cluster that was never restored in place.
    public ClusterRecord(
            int format,
            String name,
            String uid,
            String incarnation,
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
            String incarnation,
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
    public ClusterRecord restoring(String newIncarnation, String from, InPlace restore) {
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

    /// Returns the incarnations whose members must not run.
    public List<String> superseded() {
        return inPlace.map(InPlace::superseded).orElse(List.of());
    }
}
