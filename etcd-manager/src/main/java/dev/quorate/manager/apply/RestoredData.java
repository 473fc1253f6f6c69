package dev.quorate.manager.apply;

import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/// The data of a restore, made for one member at a time by etcd's own tool.
public interface RestoredData {
    /// @param member the member whose data is wanted
    /// @param peers all first members, itself included
    /// @param incarnation the new cluster's token
    /// @return a directory that holds `member/`, on the file system of `near` where possible
    Path prepare(String member, List<Peer> peers, String incarnation, Path near)
            throws IOException, InterruptedException;

    /// Where the data of a host's member is prepared: on the disk that will have it, which may be
    /// mounted at the data directory itself.
    static Path near(HostSpec host) throws IOException {
        var data = host.dataDir();
        var parent = Objects.requireNonNull(data.getParent(), "a data directory is never the root");
        return Files.isDirectory(data)
                        && !Files.getFileStore(data).equals(Files.getFileStore(parent))
                ? data
                : parent;
    }

    /// Removes what [#prepare] made for a member, of this run or of one that was killed.
    void forget(String member, Path near) throws IOException, InterruptedException;
}
