package dev.quorate.backup.store.remote;

/// Chooses the size of an upload's parts. All but the last have the same size, because Cloudflare
/// R2 refuses others. Parts of 8 MiB hold 78 GiB, and only larger objects need more memory.
final class PartSizes {
    /// The limit of S3.
    static final int PARTS_MAX = 10_000;

    /// Leaves room for the few bytes that compression and encryption add to random data.
    private static final int PARTS_PLANNED = 9_900;

    private static final int PART_BYTES_MAX = 1 << 30;

    private PartSizes() {}

    /// @param expectedBytes see [dev.quorate.backup.store.ObjectSource#expectedBytes]
    static int of(long expectedBytes, int bytesMin) {
        return Math.clamp(Math.ceilDiv(expectedBytes, PARTS_PLANNED), bytesMin, PART_BYTES_MAX);
    }
}
