package dev.quorate.manager.state;

import java.time.Instant;

/// A cluster's identity and lifecycle state, stored next to its spec.
///
/// @param uid a unique ID that is never reused
/// @param incarnation identifies the create or restore that the members descend from
/// @param createdAt the time of the request
/// @param origin the backup that was restored; empty for a new cluster
/// @param external whether the cluster was adopted. It is then `ACTIVE`, or `DESTROYED` once it is
///   forgotten.
public record ClusterRecord(
        int format,
        String name,
        String uid,
        String incarnation,
        Instant createdAt,
        State state,
        String origin,
        boolean external) {
    public static final int FORMAT = 1;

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
        /// The members are being stopped and their data quarantined.
        DESTROYING,
        DESTROYED
    }

    public ClusterRecord in(State next) {
        return new ClusterRecord(format, name, uid, incarnation, createdAt, next, origin, external);
    }
}
