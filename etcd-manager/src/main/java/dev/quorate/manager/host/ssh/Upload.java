package dev.quorate.manager.host.ssh;

import dev.quorate.io.Sha256;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipParameters;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;

/// A file or a directory tree, sent as a compressed tar archive to `receive` in `change.sh`.
///
/// @param name the name of `source` in the archive
public record Upload(Path source, String name, List<Path> files) implements SshConnection.Payload {
    private static final long BYTES_PER_SECOND_MIN = 100_000;
    private static final int SAMPLE_BYTES = 4 << 20;

    public static Upload of(Path source, String name) throws IOException {
        try (var tree = Files.walk(source)) {
            return new Upload(source, name, tree.filter(Files::isRegularFile).toList());
        }
    }

    /// Returns the input of `sha256sum -c`.
    public String checksums() throws IOException {
        var lines = new StringBuilder();
        for (var file : files) {
            lines.append(Sha256.of(file)).append("  ").append(nameOf(file)).append('\n');
        }
        return lines.toString();
    }

    private String nameOf(Path file) {
        return Path.of(name).resolve(source.relativize(file)).toString();
    }

    /// Returns the time that a slow link needs. SSH detects a dead link much earlier.
    Duration transferTime() {
        return Duration.ofSeconds(
                files.stream().mapToLong(file -> file.toFile().length()).sum()
                        / BYTES_PER_SECOND_MIN);
    }

    /// Samples the middle of the largest file. Deflate is slowest on data that it cannot compress,
    /// such as encrypted values.
    private boolean compressible() throws IOException {
        var largest = files.stream().max(Comparator.comparingLong(file -> file.toFile().length()));
        if (largest.isEmpty()) {
            return true;
        }
        try (var in = Files.newInputStream(largest.get())) {
            in.skipNBytes(Files.size(largest.get()) / 2);
            var sample = in.readNBytes(SAMPLE_BYTES);
            var packed = new ByteArrayOutputStream();
            try (var out = new DeflaterOutputStream(packed)) {
                out.write(sample);
            }
            return packed.size() < 0.8 * sample.length;
        }
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        var fast = new GzipParameters();
        fast.setCompressionLevel(compressible() ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
        fast.setBufferSize(1 << 16);
        try (var tar = new TarArchiveOutputStream(new GzipCompressorOutputStream(out, fast))) {
            tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
            for (var file : files) {
                var entry = new TarArchiveEntry(nameOf(file));
                entry.setSize(Files.size(file));
                entry.setMode(0600);
                entry.setModTime(0);
                tar.putArchiveEntry(entry);
                Files.copy(file, tar);
                tar.closeArchiveEntry();
            }
        }
    }
}
