package dev.quorate.manager.replace;

import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.Incarnation;

import java.io.IOException;

/// The verified snapshot that a replacement installs. It is the same for a point in the backups, a
/// snapshot file and a member's data.
public interface ReplacementSnapshot extends RestoredData {
    /// Returns the etcd release that runs the restored data.
    EtcdBinaries binaries();

    /// Returns the disk space that one member needs, in bytes.
    long memberBytes() throws IOException;

    /// Waits for the checksum, which is computed while the data is staged, and writes it durably.
    /// Another process checks the file with it, so this must precede [#keep].
    void appendChecksum() throws IOException, InterruptedException;

    /// Keeps the snapshot until [#delete], so that another process can resume the replacement. See
    /// [dev.quorate.manager.state.ClusterState#hasSnapshot].
    void keep(Incarnation incarnation) throws IOException;

    /// Compares the members that respond with the snapshot.
    ///
    /// @throws dev.quorate.OperatorException if they differ
    void verify() throws IOException, InterruptedException;

    /// Deletes the snapshot that was kept for an incarnation, if there is one.
    void delete(Incarnation incarnation) throws IOException;
}
