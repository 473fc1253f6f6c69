package dev.quorate.restore.drill;

import dev.quorate.TransferListener;
import dev.quorate.restore.plan.RestoreTarget;

/// Keeps secrets out of drill records, which are not encrypted. For encrypted backups it omits key
/// names, and hashes, which could confirm a guess about the contents.
///
/// @param encrypted whether the backups are encrypted
record DrillRedaction(boolean encrypted) {
    private static final long NO_HASH = 0;

    String target(RestoreTarget target) {
        return encrypted && target instanceof RestoreTarget.BeforeDelete
                ? target.kind()
                : target.requested();
    }

    long hashKv(long hash) {
        return encrypted ? NO_HASH : hash;
    }

    /// @param details details that may name keys
    /// @param listener receives the details that the record omits
    String problem(String summary, String details, TransferListener listener) {
        var whole = summary + ": " + details;
        if (!encrypted) {
            return whole;
        }
        listener.note(whole);
        return summary;
    }
}
