package dev.quorate.backup.format;

/// Receives progress updates for long transfers.
public interface TransferListener {
    /// Reports the start of a phase.
    ///
    /// @param phase a short label, such as `reading back`
    /// @param bytes the expected number of bytes, or 0 if unknown
    void started(String phase, long bytes);

    /// Reports that this many more bytes were transferred.
    void transferred(long bytes);

    /// Reports an event that the operator should know about.
    ///
    /// @param line the event and its consequence
    default void note(String line) {}

    static TransferListener none() {
        return new TransferListener() {
            @Override
            public void started(String phase, long bytes) {}

            @Override
            public void transferred(long bytes) {}
        };
    }
}
