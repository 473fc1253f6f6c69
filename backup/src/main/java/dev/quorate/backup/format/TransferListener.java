package dev.quorate.backup.format;

/// Is told how far long work is.
public interface TransferListener {
    /// Something new begins.
    ///
    /// @param what in a few words, such as `reading back`
    /// @param bytes that are to be moved, 0 when nobody knows
    void begun(String what, long bytes);

    /// So many more bytes have been moved.
    void moved(long bytes);

    /// A person should know of something that came up.
    ///
    /// @param line what it is, and what comes of it
    default void note(String line) {}

    static TransferListener none() {
        return new TransferListener() {
            @Override
            public void begun(String what, long bytes) {}

            @Override
            public void moved(long bytes) {}
        };
    }
}
