package dev.quorate.backup.archiver;

import dev.quorate.manager.etcd.Endpoint;

import java.io.IOException;
import java.util.List;

/// Provides the members that the archiver can watch.
@FunctionalInterface
public interface WatchSources {
    /// Returns the healthy members, followers first. The list may be empty.
    List<Endpoint> inOrder() throws IOException, InterruptedException;

    /// Returns whether the cluster is adopted, so that it can be replaced without Quorate's
    /// knowledge.
    default boolean mayBeRolledBack() {
        return false;
    }

    /// Returns whether HashKV may be sampled periodically. It stalls writes on the member, and the
    /// only member of an adopted cluster serves all of its clients.
    ///
    /// @param members the result of [#inOrder]
    default boolean allowsHashKv(List<Endpoint> members) {
        return !mayBeRolledBack() || members.size() > 1;
    }
}
