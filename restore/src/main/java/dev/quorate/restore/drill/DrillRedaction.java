package dev.quorate.restore.drill;

import dev.quorate.backup.format.TransferListener;
import dev.quorate.restore.plan.RestoreTarget;

/// What the record of a drill may say, which lies in the clear: where backups are encrypted no key,
/// and no hash, which would tell whether a guess of what is in them is right.
///
/// @param sealed whether they are encrypted
record DrillRedaction(boolean sealed) {
    private static final long NO_HASH = 0;

    String target(RestoreTarget target) {
        return sealed && target instanceof RestoreTarget.BeforeDelete
                ? target.kind()
                : target.requested();
    }

    long hashKv(long hash) {
        return sealed ? NO_HASH : hash;
    }

    /// @param differing keys by name
    /// @param person is told what the record leaves out
    String problem(String inNumbers, String differing, TransferListener person) {
        var whole = inNumbers + ": " + differing;
        if (!sealed) {
            return whole;
        }
        person.note(whole);
        return inNumbers;
    }
}
