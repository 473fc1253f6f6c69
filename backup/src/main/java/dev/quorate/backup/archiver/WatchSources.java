package dev.quorate.backup.archiver;

import dev.quorate.manager.etcd.Endpoint;

import java.io.IOException;
import java.util.List;

/// Provides the members that the archiver can watch.
@FunctionalInterface
public interface WatchSources {
    /// Returns the healthy members, followers first. The list may be empty.
    List<Endpoint> inOrder() throws IOException, InterruptedException;
}
