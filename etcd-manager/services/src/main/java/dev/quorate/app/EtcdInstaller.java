package dev.quorate.app;

import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.release.install.KnownFlags;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/// Provides etcd's binaries. A simulation supplies stand-ins, because it runs none of them.
public interface EtcdInstaller {
    /// Finds or installs the binaries for a server.
    EtcdBinaries binaries(EtcdVersion version, Platform platform, ProgressListener progress)
            throws IOException, InterruptedException;

    /// Finds or installs the binaries for this machine.
    default EtcdBinaries binaries(EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException {
        return binaries(version, Machine.current().platform(), progress);
    }

    /// Finds the binaries without installing them.
    Optional<EtcdBinaries> find(EtcdVersion version, Platform platform)
            throws IOException, InterruptedException;

    /// Compares the files with their pinned digests.
    default void verify(EtcdBinaries binaries) throws IOException {
        binaries.verify();
    }

    /// Returns the names of the flags that a release accepts, without leading dashes.
    Set<String> flags(EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException;

    /// Returns the installer that uses a machine's cache, and downloads or builds what that lacks.
    static EtcdInstaller on(Machine machine) {
        return new EtcdInstaller() {
            @Override
            public EtcdBinaries binaries(
                    EtcdVersion version, Platform platform, ProgressListener listener)
                    throws IOException, InterruptedException {
                try (var progress = new InstallProgress(listener)) {
                    return EtcdReleases.on(machine).obtain(version, platform, progress);
                }
            }

            @Override
            public Optional<EtcdBinaries> find(EtcdVersion version, Platform platform)
                    throws IOException, InterruptedException {
                return EtcdReleases.on(machine).forPlatform(platform).find(version);
            }

            @Override
            public Set<String> flags(EtcdVersion version, ProgressListener progress)
                    throws IOException, InterruptedException {
                return new KnownFlags(machine).of(binaries(version, progress));
            }
        };
    }
}
