package dev.quorate.manager.host;

import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipParameters;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.zip.Deflater;

/// The compression of an [Upload]. gzip is the only one that every host has.
enum Compression {
    NONE,
    GZIP;

    private static final int SAMPLE_BYTES = 1 << 20;
    private static final int BUFFER_BYTES = 1 << 16;

    /// Chooses by a sample from the middle of a file. The less deflate can compress, the slower it
    /// is. If it cannot halve the data, it is slower than a link of 1 Gbit/s to three hosts.
    static Compression suiting(Path file) throws IOException {
        try (var in = Files.newInputStream(file)) {
            in.skipNBytes(Files.size(file) / 2);
            byte[] sample = in.readNBytes(SAMPLE_BYTES);
            return GZIP.pack(sample).length < sample.length / 2 ? GZIP : NONE;
        }
    }

    /// Returns the name that `unpack` in `files.sh` knows.
    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Compresses one part of a stream. gzip reads concatenated parts as one file (RFC 1952, 2.2).
    byte[] pack(byte[] part) throws IOException {
        if (this == NONE) {
            return part;
        }

        var fast = new GzipParameters();
        fast.setCompressionLevel(Deflater.BEST_SPEED);
        fast.setBufferSize(BUFFER_BYTES);
        var packed = new ByteArrayOutputStream(part.length / 2);
        try (var out = new GzipCompressorOutputStream(packed, fast)) {
            out.write(part);
        }
        return packed.toByteArray();
    }
}
