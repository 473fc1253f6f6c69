package dev.quorate.manager.apply;

import dev.quorate.OperatorException;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent.Placement;

import java.io.IOException;
import java.util.List;

/// Uploads the data of restored members to their hosts, if possible at the same time.
///
/// Hosts may share a file system, as volumes on one node or one NFS server do. Unless each has room
/// for all uploads, they run in turn, so that every check sees the earlier ones.
///
/// @param bytes the size of one member's data
public record Uploads(FanOut fanOut, SpaceCheck space, long bytes) {
    /// Throws an [OperatorException] unless a host has room for some bytes.
    @FunctionalInterface
    public interface SpaceCheck {
        void require(String host, long bytes) throws IOException, InterruptedException;
    }

    public void run(List<Placement> members, FanOut.Each<Placement> upload)
            throws IOException, InterruptedException {
        if (eachHasRoomForAll(members)) {
            fanOut.forEach(members, upload);
            return;
        }
        for (Placement member : members) {
            space.require(member.host(), bytes);
            upload.run(member);
        }
    }

    private boolean eachHasRoomForAll(List<Placement> members)
            throws IOException, InterruptedException {
        try {
            fanOut.forEach(members, member -> space.require(member.host(), members.size() * bytes));
            return true;
        } catch (OperatorException _) {
            return false;
        }
    }
}
