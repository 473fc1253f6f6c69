package dev.quorate.app.jobs;

import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Lists a cluster's backup store and caches a summary, so that status and metrics need not wait
/// for the store.
@FunctionalInterface
public interface RepositoryScanner {
    void scan(Cluster cluster) throws IOException, InterruptedException;
}
