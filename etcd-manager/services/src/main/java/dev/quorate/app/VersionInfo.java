package dev.quorate.app;

import dev.quorate.Text;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.util.Optional;

/// The versions of Quorate and of the software it uses.
///
/// @param build the time when the jar was built; empty when running from class files
/// @param etcd the default etcd version for new clusters
public record VersionInfo(String version, String java, Optional<String> build, String etcd) {
    public static VersionInfo current() throws IOException {
        return new VersionInfo(
                BuildVersion.read(),
                Runtime.version().toString(),
                BuildVersion.builtAt().map(Text::time),
                EtcdVersion.DEFAULT.toString());
    }
}
