package dev.quorate.restore.install;

import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.release.EtcdBinaries;

import java.nio.file.Path;

/// Turns a snapshot file into data directories. The real implementation is [EtcdutlRestore].
public interface RestoreTool {
    /// The kinds of snapshot files.
    enum Input {
        /// Any snapshot with a trailer. etcd's tool verifies the trailer while it copies the file.
        UNCHECKED,

        /// This process has rebuilt the file and read it back, and compares the members with it
        /// afterward. The file needs no trailer, and is not changed.
        REBUILT,

        /// Like [#REBUILT], but the file may be moved into a data directory.
        DISPOSABLE
    }

    /// @param binaries the etcd release that will run the data
    RestoredData forSnapshot(EtcdBinaries binaries, Path snapshot, Input input);
}
