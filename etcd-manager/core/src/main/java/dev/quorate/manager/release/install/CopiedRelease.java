package dev.quorate.manager.release.install;

import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;

/// Copies binaries from a member of an adopted cluster.
record CopiedRelease(EtcdReleases.Copier copier) implements BinarySource {
    @Override
    public ReleaseOrigin origin() {
        return ReleaseOrigin.COPIED;
    }

    @Override
    public String title() {
        return "copy";
    }

    @Override
    public String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException, InterruptedException {
        var names = EtcdBinary.of(version, origin()).stream().map(EtcdBinary::fileName).toList();
        var received = workspace.scratch().resolve("received");
        var origin = copier.copy(names, received);
        for (var name : names) {
            var file = Files.move(received.resolve(name), workspace.release().resolve(name));
            if (Files.size(file) > ArchiveUnpacker.BINARY_BYTES_MAX) {
                throw new IOException(name + " is too large");
            }
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return origin;
    }
}
