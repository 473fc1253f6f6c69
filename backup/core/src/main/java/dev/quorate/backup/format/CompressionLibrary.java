package dev.quorate.backup.format;

import com.github.luben.zstd.util.Native;
import com.github.luben.zstd.util.ZstdVersion;

/// The native zstd library, which every backup and restore needs. The launcher points
/// `java.library.path` at the installed copy. Without that copy, zstd-jni unpacks one into
/// `java.io.tmpdir`, which fails if that directory is mounted `noexec`.
public final class CompressionLibrary {
    private CompressionLibrary() {}

    /// Loads the library and returns its name and version.
    ///
    /// @throws LinkageError if it cannot be loaded
    public static String load() {
        Native.load();
        return "zstd " + ZstdVersion.VERSION;
    }
}
