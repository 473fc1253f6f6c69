package dev.quorate.backup.log.segment;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.zip.CRC32C;

/// Defines the constants of the segment format, which `docs/reference/formats.md` describes byte by
/// byte.
public final class SegmentFormat {
    /// The format version of unencrypted segments.
    static final int PLAIN = 1;

    /// The format version of encrypted segments, and the newest supported version.
    static final int ENCRYPTED = 2;

    /// The header and footer are zstd skippable frames, which `zstd -d` ignores (RFC 8878, 3.1.2).
    static final int FRAME_MAGIC = 0x184D2A51;

    static final int FRAME_HEAD_BYTES = 8;
    static final byte[] HEADER_MAGIC = "QUORLOG\n".getBytes(StandardCharsets.US_ASCII);
    static final byte[] FOOTER_MAGIC = "QUORLOGF".getBytes(StandardCharsets.US_ASCII);
    static final int END_MAGIC = 0x474F4C51;

    /// The CRC, the frame length and the end magic.
    static final int FOOTER_END_BYTES = 3 * Integer.BYTES;

    public static final int HEADER_BYTES_MAX = 512;

    /// Enough for the maximum number of samples and recipients.
    public static final int FOOTER_BYTES_MAX = 8192;

    static final int SAMPLES_MAX = 64;

    static final byte BODY_END = 0;
    static final byte REVISION = 1;
    static final byte PUT = 2;
    static final byte DELETE = 3;
    static final byte REVISION_END = 4;
    static final byte LEASE = 5;
    static final byte CHAIN_KEY = 6;

    /// The keyspace digest before the first revision, or after the events of a revision.
    static final byte DIGEST = 7;

    /// Far above etcd's request size limit, which is 1.5 MiB by default.
    static final int EVENT_BYTES_MAX = 256 << 20;

    private SegmentFormat() {}

    static int version(boolean encrypted) {
        return encrypted ? ENCRYPTED : PLAIN;
    }

    static byte eventTag(boolean deletion) {
        return deletion ? DELETE : PUT;
    }

    static int crc(byte[] bytes, int offset, int length) {
        var crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    static Instant time(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }
}
