package dev.quorate.restore.install;

import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.release.EtcdBinaries;

import java.nio.file.Path;

/// Turns a snapshot file into data directories. The real implementation is [EtcdutlRestore].
public interface RestoreTool {
    /// @param binaries the etcd release that will run the data
    /// @param justVerified see [EtcdutlRestore]
    RestoredData forSnapshot(EtcdBinaries binaries, Path snapshot, boolean justVerified);
}
