package dev.quorate.app.jobs;

import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Asks the store what it has of a cluster, and keeps the answer for those who must not wait for a
/// store.
@FunctionalInterface
public interface RepositoryScanner {
    void make(Cluster cluster) throws IOException, InterruptedException;
}
