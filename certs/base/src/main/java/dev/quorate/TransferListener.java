package dev.quorate;

/// Receives progress updates for long transfers.
public interface TransferListener extends NoticeListener {
    /// Reports the start of a phase.
    ///
    /// @param phase a short label, such as `reading back`
    /// @param bytes the expected number of bytes, or 0 if unknown
    void started(String phase, long bytes);

    /// Reports that this many more bytes were transferred.
    void transferred(long bytes);

    /// Returns a listener for work beside the transfer whose progress is shown.
    default TransferListener onlyNotices() {
        return new TransferListener() {
            @Override
            public void started(String phase, long bytes) {}

            @Override
            public void transferred(long bytes) {}

            @Override
            public void report(Kind kind, String message) {
                TransferListener.this.report(kind, message);
            }
        };
    }

    static TransferListener none() {
        return new TransferListener() {
            @Override
            public void started(String phase, long bytes) {}

            @Override
            public void transferred(long bytes) {}
        };
    }
}
