package dev.quorate.backup.store.remote;

/// Chooses part sizes for an upload of unknown length. Parts start small to save memory and double
/// periodically, so that S3's maximum of 10,000 parts can hold its maximum object size of 5 TiB.
///
/// Starting at 8 MiB, parts are 8 MiB up to 6 GiB, 16 MiB up to 18 GiB, 32 MiB up to 43 GiB, and
/// finally 1 GiB.
final class PartSizes {
    static final int PARTS_MAX = 10_000;

    private static final int DOUBLED_EVERY = 800;
    private static final int PART_BYTES_MAX = 1 << 30;

    private PartSizes() {}

    /// @param number from 1 to [#PARTS_MAX]
    static int bytesOf(int number, int firstBytes) {
        var doublings = (number - 1) / DOUBLED_EVERY;
        return (int) Math.min((long) firstBytes << Math.min(doublings, 30), PART_BYTES_MAX);
    }
}
