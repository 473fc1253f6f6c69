package dev.quorate.backup.history;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/// Computes the keyspace digests of the revisions in a snapshot's history, in ascending order.
public final class SnapshotDigests {
    private final EntryCursor entries;
    private final KeyspaceDigest digest;
    private boolean hasEntry;

    /// @param digest that of an empty store; the caller closes it
    public SnapshotDigests(SnapshotFile file, KeyspaceDigest digest) throws IOException {
        this.entries = file.entries();
        this.digest = digest;
        this.hasEntry = entries.next();
    }

    /// Advances to a revision between the file's compact revision and its last, and returns its
    /// digest.
    public long advanceTo(long revision) throws IOException {
        while (hasEntry && entries.main() <= revision) {
            digest.apply(entries);
            hasEntry = entries.next();
        }
        return digest.value();
    }

    /// Finds out which recorded states a snapshot's history has passed through.
    ///
    /// @param states recorded before the snapshot was requested, so that a later revision is a
    ///   difference
    /// @param ownDigest the digest at the file's revision, if known, which can save reading the
    ///   file
    public static Map<RecordedState, Agreement> compare(
            SnapshotFile file,
            OptionalLong ownDigest,
            Collection<RecordedState> states,
            DigestKey key)
            throws IOException {
        long first = file.state().compactRevision();
        long last = file.revision();
        var results = new HashMap<RecordedState, Agreement>();
        try (var digest = new KeyspaceDigest(file.seed())) {
            var history = new SnapshotDigests(file, digest);
            for (var state : states.stream().sorted(RecordedState.BY_REVISION).toList()) {
                long revision = state.revision();
                if (revision > last) {
                    results.put(state, Agreement.DIFFERENT);
                } else if (revision < first || !key.canCompare(state.digest())) {
                    results.put(state, Agreement.NOT_COMPARABLE);
                } else if (revision == last && ownDigest.isPresent()) {
                    results.put(
                            state, key.compare(state.digest(), revision, ownDigest.getAsLong()));
                } else {
                    results.put(
                            state,
                            key.compare(state.digest(), revision, history.advanceTo(revision)));
                }
            }
        }
        return results;
    }
}
