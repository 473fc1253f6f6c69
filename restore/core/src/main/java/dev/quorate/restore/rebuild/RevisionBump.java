package dev.quorate.restore.rebuild;

import dev.quorate.backup.history.LostHistory;

/// Decides whether a restored cluster starts far above every revision that the source ever served.
///
/// Without a bump, the cluster reuses revision numbers that clients have seen with other contents:
/// a resumed watch misses changes, and caches retain deleted keys. With a bump, and older revisions
/// marked compacted, such clients must relist. `etcdutl snapshot restore --bump-revision
/// --mark-compacted` does the same since 3.4.27 and 3.5.10. Quorate writes the bump into the file,
/// which works with every version.
public sealed interface RevisionBump {
    /// The bump that etcd's documentation recommends when the last served revision is unknown.
    long REVISIONS = LostHistory.REVISION_BUMP;

    /// @param served the first revision of the restored cluster
    record To(long served) implements RevisionBump {}

    /// @param reason completes the sentence "Revisions are not bumped"
    record None(String reason) implements RevisionBump {}

    /// Returns the recommended bump.
    ///
    /// @param highest the highest revision that clients may have seen
    static RevisionBump beyond(long highest) {
        return new To(highest + REVISIONS);
    }

    /// Returns no bump, at the user's request.
    static RevisionBump disabled() {
        return new None("(--no-bump). Resumed watches can miss changes, so restart every client");
    }

    /// Returns no bump, because a bump would mark the preserved history compacted.
    static RevisionBump historyKept() {
        return new None(
                "(--keep-history). Resumed watches can miss changes, so restart every client");
    }
}
