package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.fields.FieldDifference;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The state of one object during a revert.
public final class RevertStep {
    final ObjectVersions.Log log;
    Action action = Action.UNCHANGED;
    String detail = "";
    Optional<String> conflict = Optional.empty();
    List<String> warnings = List.of();
    ObjectDecision decision = new ObjectDecision.Unchanged();
    boolean written;

    /// The object's path on the API server.
    String path = "";

    /// The UID and the version of the object when the decision was made.
    String uid = "";

    String resourceVersion = "";

    public enum Action {
        CREATE,
        UPDATE,
        DELETE,
        UNCHANGED,
        /// Writing would discard later work, and the policy does not allow that.
        CONFLICT,
        /// The window has created the object, but deleting it could lose data.
        KEEP,
        /// Creating the object would repeat its work, or its deletion began before the window.
        SKIP,
        FAIL;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        public boolean writes() {
            return this == CREATE || this == UPDATE || this == DELETE;
        }
    }

    RevertStep(ObjectVersions.Log log) {
        this.log = log;
    }

    void set(Action result, String reason) {
        action = result;
        detail = reason;
    }

    public ResourceKey key() {
        return log.key;
    }

    public Action action() {
        return action;
    }

    /// Returns the reason for the action; may be empty.
    public String detail() {
        return detail;
    }

    /// Describes the later work that the policy skips or overwrites.
    public Optional<String> conflict() {
        return conflict;
    }

    /// Returns the ways in which the result differs from the earlier object.
    public List<String> warnings() {
        return warnings;
    }

    /// Returns the fields to revert, from their live values.
    public List<FieldDifference> fields() {
        return decision instanceof ObjectDecision.Patch patch ? patch.fields() : List.of();
    }

    public boolean written() {
        return written;
    }
}
