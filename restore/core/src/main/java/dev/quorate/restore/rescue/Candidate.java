package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.RaftRequest;
import dev.quorate.restore.rescue.read.Tree;

import java.io.IOException;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;

/// A tree, and how well the log confirms that it is the tree that its commit wrote.
///
/// A well-formed tree can be false, because nothing bounds a bucket's top page or its last leaf. If
/// such a page is stale or was reused, the newest record no longer fits the consistent index.
///
/// @param match the entry at or before the consistent index that explains the newest record, or 0
/// @param unexplained the writes after that entry, which must all have failed
/// @param lacksPut whether one of those writes cannot have failed
record Candidate(Tree tree, long match, int unexplained, boolean lacksPut) {

    /// The number of requests that one commit of the database can plausibly cover.
    static final int RECENT = 1000;

    static Candidate of(Tree tree, RaftLog log) throws IOException {
        var newest = newest(tree);
        // Before 3.4.34 and 3.5.16, a compaction at a tombstone removes the newest record.
        boolean mayLackTombstone = newest.isEmpty() && !tree.meta().containsKey("storageVersion");
        int writes = 0;
        boolean accepts = newest.isPresent() && !tree.mayRefuse();
        boolean lacksPut = false;
        for (long index = tree.index(); writes < RECENT; index--) {
            var request = log.find(index).map(RaftLog.Entry::request).orElse(null);
            if (request == null) {
                break;
            }
            boolean deletes =
                    request.kind() == RaftRequest.Kind.REVOKE || !request.deletes().isEmpty();
            if (newest.map(request::explains).orElse(mayLackTombstone && deletes)) {
                return new Candidate(tree, index, writes, lacksPut);
            }
            writes += request.writes() ? 1 : 0;
            accepts &=
                    request.kind() != RaftRequest.Kind.ALARM
                            && request.kind() != RaftRequest.Kind.AUTH_CHANGE;
            lacksPut |= accepts && request.puts().stream().anyMatch(RaftRequest.Put::plain);
        }
        return new Candidate(tree, 0, writes, lacksPut);
    }

    boolean matched() {
        return match > 0;
    }

    /// Returns whether etcd started on a false tree and wrote to it. The newest record then fits
    /// the log, but earlier entries have created later revisions. A single anchor can mislead.
    boolean reusesRevisions(Anchors.Source anchors) throws IOException {
        long revision = tree.keys().revision();
        return !tree.keys().endsInHole()
                && tree.database().highestRevision() > revision
                && anchors.get().between(revision, match).count() > 1;
    }

    private static Optional<KeyRecord> newest(Tree tree) throws IOException {
        var keys = tree.keys();
        return keys.last().filter(last -> last.main() == keys.revision());
    }

    /// Returns whether nothing shows that the tree is false. An intact database may have no match,
    /// as after a restore, so the pages that the tree omits must then contradict it.
    ///
    /// @param members the IDs of the members that wrote the logs, in hexadecimal
    boolean plausible(RaftLog log, Set<String> members) throws IOException {
        if (!tree.keys().contiguous() || matched() || !tree.referenced()) {
            return tree.keys().contiguous() && matched();
        }
        var listed = tree.records(BucketName.MEMBERS).keySet();
        if (unexplained > 0 && !listed.isEmpty() && Collections.disjoint(listed, members)) {
            // The file was copied from another cluster.
            return false;
        }
        long ahead = tree.database().highestRevision() - tree.keys().revision();
        return (newest(tree).isEmpty() && tree.compacted() > 0)
                ? ahead < 0
                : ahead <= RECENT + log.size() - log.countUpTo(tree.index());
    }
}
