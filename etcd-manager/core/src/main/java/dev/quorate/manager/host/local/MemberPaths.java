package dev.quorate.manager.host.local;

import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.spec.HostSpec;

import java.nio.file.Path;
import java.util.Objects;

/// The paths of one member's files. Quorate's own files are next to the data directory, not inside
/// it, so that a missing volume does not look like a member that never existed.
///
/// @param dataDir absolute and normalized
record MemberPaths(Path dataDir) {
    static MemberPaths of(HostSpec host) {
        return new MemberPaths(host.localDataDir().toAbsolutePath().normalize());
    }

    /// Returns the directory that etcd writes. It is quarantined and restored as a unit.
    Path member() {
        return dataDir.resolve("member");
    }

    Path memberRecord() {
        return beside(".quorate.json");
    }

    Path token(String clusterUid) {
        return beside(".claim-" + clusterUid);
    }

    Path pidFile() {
        return beside(".pid");
    }

    Path lock() {
        return beside(".lock");
    }

    Path log() {
        return beside(".log");
    }

    /// Returns the working directory of a member that runs with a [ScratchAccount].
    Path view() {
        return beside(".view");
    }

    Path previousLog() {
        return beside(".log.1");
    }

    GuardScript.Paths forGuard() {
        return new GuardScript.Paths(
                memberRecord().toString(),
                dataDir.toString(),
                pidFile().toString(),
                lock().toString());
    }

    Path parent() {
        return Objects.requireNonNull(dataDir.getParent(), "the data directory must not be /");
    }

    private Path beside(String suffix) {
        return dataDir.resolveSibling(dataDir.getFileName() + suffix);
    }
}
