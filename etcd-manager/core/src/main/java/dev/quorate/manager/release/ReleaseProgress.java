package dev.quorate.manager.release;

/// Receives progress reports from an installation, on the installing thread.
@FunctionalInterface
public interface ReleaseProgress {
    /// Ignores all reports.
    ReleaseProgress SILENT = text -> {};

    /// Reports the start of a phase.
    ///
    /// @param text a step line, such as `Downloading etcd-v3.6.18-linux-amd64.tar.gz`
    void phase(String text);

    /// Reports progress in the current phase.
    ///
    /// @param done the bytes processed so far
    /// @param total the total bytes, or -1 if unknown
    default void bytes(long done, long total) {}
}
