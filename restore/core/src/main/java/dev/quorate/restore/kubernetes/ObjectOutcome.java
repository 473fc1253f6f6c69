package dev.quorate.restore.kubernetes;

import dev.quorate.backup.kubernetes.ResourceKey;

import java.util.List;

/// The planned or actual outcome of restoring one object.
///
/// @param detail the reason for skipping or failing, or the volume of a PVC; may be empty
/// @param warnings the ways in which the restored object differs from the deleted one
public record ObjectOutcome(
        String resource,
        String namespace,
        String name,
        Action action,
        String detail,
        List<String> warnings) {
    /// The action on an object. `VALIDATED` is the result of a dry run on the server.
    public enum Action {
        CREATE,
        VALIDATED,
        CREATED,
        EXISTS,
        SKIPPED,
        FAILED
    }

    static ObjectOutcome of(ResourceKey key, Action action, String detail, List<String> warnings) {
        return new ObjectOutcome(
                key.qualifiedResource(),
                key.namespace(),
                key.name(),
                action,
                detail,
                List.copyOf(warnings));
    }

    /// Returns whether the object is restored, but is not or may not be as in the backup.
    public boolean differs() {
        return action != Action.FAILED && !warnings.isEmpty();
    }

    /// Returns `RESOURCE/NAME`.
    public String object() {
        return resource + "/" + name;
    }
}
