package dev.quorate.manager.release;

import java.util.List;
import java.util.Locale;

/// An operating system and architecture, named as in etcd's releases.
///
/// @param os such as `linux` or `darwin`
/// @param arch such as `amd64` or `arm64`
public record Platform(String os, String arch) {
    public static final Platform LINUX_AMD64 = new Platform("linux", "amd64");
    public static final Platform LINUX_ARM64 = new Platform("linux", "arm64");

    /// The platforms that a server may have.
    public static final List<Platform> SERVERS = List.of(LINUX_AMD64, LINUX_ARM64);

    /// Converts the values of Java's `os.name` and `os.arch`, or of `uname -s` and `uname -m`.
    public static Platform of(String osName, String osArch) {
        var os = osName.toLowerCase(Locale.ROOT).startsWith("mac") ? "darwin" : osName;
        var arch =
                switch (osArch) {
                    case "x86_64" -> "amd64";
                    case "aarch64" -> "arm64";
                    default -> osArch;
                };
        return new Platform(os.toLowerCase(Locale.ROOT), arch);
    }

    @Override
    public String toString() {
        return os + "-" + arch;
    }
}
