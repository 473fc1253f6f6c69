package dev.quorate.manager.state;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import java.io.IOException;

/// The record that identifies a state store.
///
/// @param managerUid identifies the store's managers to hosts
public record ManagerIdentity(int format, String managerUid) {
    /// The format of the whole store that this version writes.
    public static final int FORMAT = 1;

    public static final String KEY = "instance.json";

    /// Refuses to write to the state of a newer version, which could not read the result.
    public static void requireWritable(StateStore store) throws IOException {
        var identity = new StateRecord<>(store, KEY, ManagerIdentity.class).readEssential();
        if (identity.isPresent() && identity.get().format() > FORMAT) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.STATE_DIR_TOO_NEW,
                    "cannot write to state directory %s: it was written by a newer Quorate version (format %d, this version writes %d)"
                            .formatted(store.location(""), identity.get().format(), FORMAT),
                    "Nothing was changed.",
                    "use the newer Quorate version, or set QUORATE_HOME to another directory");
        }
    }
}
