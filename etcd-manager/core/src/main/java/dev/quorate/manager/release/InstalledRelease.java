package dev.quorate.manager.release;

import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.nio.file.Path;

/// An etcd release found on this machine.
///
/// @param digest the current digest of the etcd binary
public record InstalledRelease(
        EtcdVersion version,
        ReleaseOrigin origin,
        String detail,
        Path directory,
        Sha256 digest,
        Pinned pinned) {
    /// The result of comparing the current digest with the pinned one.
    public enum Pinned {
        /// The digests match.
        YES,
        /// The binary has not been used, so no digest is pinned.
        NOT_YET,
        /// The digests differ, so the binary will not be started.
        CHANGED
    }
}
