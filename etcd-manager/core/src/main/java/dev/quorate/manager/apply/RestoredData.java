package dev.quorate.manager.apply;

import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Builds the data directories for a restore with etcd's own tool.
public interface RestoredData {
    /// The cluster that the restored members form.
    ///
    /// @param peers all initial members
    /// @param clusterToken determines the cluster ID and the member IDs, together with the peer
    ///   URLs
    record NewCluster(List<Peer> peers, Incarnation incarnation, String clusterToken) {
        /// Creates a cluster with new IDs.
        public NewCluster(List<Peer> peers, Incarnation incarnation) {
            this(peers, incarnation, incarnation.text());
        }
    }

    /// Creates the data of one member, with the Raft term of [Incarnation#term].
    ///
    /// @return a directory that contains `member/`, on the same file system as `near` if possible
    Path prepare(String member, NewCluster formed, Path near)
            throws IOException, InterruptedException;

    /// A member whose data is prepared.
    ///
    /// @param uploaded whether the files are only read and deleted, so that members may share them
    record Target(String member, Path near, boolean uploaded) {}

    /// Like [#prepare], for several members. Returns their directories in the same order. Their
    /// databases are identical.
    default List<Path> prepareAll(List<Target> targets, NewCluster formed)
            throws IOException, InterruptedException {
        var directories = new ArrayList<Path>();
        for (Target target : targets) {
            directories.add(prepare(target.member(), formed, target.near()));
        }
        return directories;
    }

    /// Returns the directory on this machine in which to prepare the data of a host's member.
    default Path workDirectory(HostSpec host) throws IOException {
        return near(host);
    }

    /// Returns a directory on the disk that will store the member's data. That disk may be mounted
    /// at the data directory itself.
    static Path near(HostSpec host) throws IOException {
        var data = host.localDataDir();
        var parent = Objects.requireNonNull(data.getParent(), "a data directory is never the root");
        return Files.isDirectory(data)
                        && !Files.getFileStore(data).equals(Files.getFileStore(parent))
                ? data
                : parent;
    }

    /// Deletes the output of [#prepare] for a member, including leftovers of a killed run.
    void delete(String member, Path near) throws IOException, InterruptedException;
}
