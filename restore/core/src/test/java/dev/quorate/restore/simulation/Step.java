package dev.quorate.restore.simulation;

import java.util.Optional;

/// One step of a run.
///
/// @param size an amount or selector, depending on the action
/// @param hours the time that passes before the step
/// @param fault the fault injected into the manager
record Step(Action action, int size, int hours, Optional<Fault> fault) {
    /// The actions. [#BACKUP] and all later ones are performed by the manager.
    enum Action {
        /// Clients write revisions.
        WRITE,
        /// etcd compacts all but the latest revisions.
        COMPACT,
        /// The members' disks are rolled back to an older copy, and clients keep writing.
        ROLLBACK,
        /// An object in the store is corrupted.
        CORRUPT_OBJECT,
        /// An object in the store is deleted outside the manager.
        DELETE_OBJECT,
        /// A writer without the signing key adds a backup.
        FORGE_BACKUP,
        /// The manager loses its local state, except certificates and the spec.
        LOSE_LOCAL_STATE,
        /// A segment in the manager's spool is corrupted.
        CORRUPT_SPOOL,
        BACKUP,
        ARCHIVE,
        VERIFY,
        PRUNE,
        RESTORE;

        boolean byManager() {
            return compareTo(BACKUP) >= 0;
        }
    }

    /// A fault injected into a manager process.
    ///
    /// @param effect the number of the put or delete that it affects
    /// @param size a duration or count, depending on the kind
    record Fault(Kind kind, int effect, int size) {
        enum Kind {
            KILLED_BEFORE("is killed before effect %d"),
            KILLED_AFTER("is killed after effect %d"),
            RESPONSE_LOST("loses the response to effect %d"),
            STORE_DOWN("cannot reach the store from effect %d on"),
            CORRUPTED_WRITE("has effect %d stored with corrupt data"),
            TRUNCATED_WRITE("has effect %d stored truncated"),
            LOCK_LOST("hangs at effect %d and loses its lock"),
            STALE_LISTING("gets stale listings from effect %d on"),
            LISTING_FAILS("has its first listings fail");

            private final String description;

            Kind(String describe) {
                this.description = describe;
            }
        }

        String describe() {
            return kind.description.formatted(effect);
        }
    }

    Step withoutFault() {
        return new Step(action, size, hours, Optional.empty());
    }

    String describe() {
        return "%d h later: %s %d%s"
                .formatted(
                        hours,
                        action,
                        size,
                        fault.map(what -> "; the manager " + what.describe()).orElse(""));
    }
}
