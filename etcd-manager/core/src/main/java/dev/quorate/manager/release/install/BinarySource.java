package dev.quorate.manager.release.install;

import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Path;

/// A source from which the binaries of a version can be installed.
interface BinarySource {
    ReleaseOrigin origin();

    /// Returns the name for messages, such as `official release`.
    String title();

    /// Writes the binaries to a workspace. The caller checks that they are complete and have the
    /// requested version.
    ///
    /// @return the exact source, for the release record
    /// @throws IOException if this source cannot provide them; the message gives the reason
    String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException, InterruptedException;

    /// Two empty directories on the cache's file system.
    ///
    /// @param release receives the binaries
    /// @param scratch receives temporary files and is deleted afterward
    record Workspace(Path release, Path scratch) {}
}
