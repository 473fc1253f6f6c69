package dev.quorate.manager.host.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.io.Sha256;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipParameters;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;

/// A file or a directory tree, sent as a compressed tar archive to `receive` in `change.sh`.
///
/// @param name the name of `source` in the archive
public record Upload(Path source, String name, List<Path> files) implements SshConnection.Payload {
    /// Tells `unpack` in `files.sh` to use the digests at the end of the archive. They are computed
    /// while the files are sent.
    public static final String TRAILING_CHECKSUMS = "-";

    private static final int BUFFER_BYTES = 1 << 16;
    private static final long BYTES_PER_SECOND_MIN = 100_000;
    private static final int SAMPLE_BYTES = 4 << 20;

    public static Upload of(Path source, String name) throws IOException {
        try (var tree = Files.walk(source)) {
            return new Upload(source, name, tree.filter(Files::isRegularFile).toList());
        }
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
        fast.setBufferSize(BUFFER_BYTES);
        // Tar writes records of 512 bytes, and each write to the compressor is a native call.
        try (var tar =
                new TarArchiveOutputStream(
                        new BufferedOutputStream(
                                new GzipCompressorOutputStream(out, fast), BUFFER_BYTES))) {
            tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
            var checksums = new StringBuilder();
            for (Path file : files) {
                MessageDigest digest = Sha256.newDigest();
                try (var content = new DigestInputStream(Files.newInputStream(file), digest)) {
                    add(tar, nameOf(file), Files.size(file), content);
                }
                checksums.append(Sha256.of(digest)).append("  ").append(nameOf(file)).append('\n');
            }
            byte[] list = checksums.toString().getBytes(UTF_8);
            add(tar, "SHA256SUMS", list.length, new ByteArrayInputStream(list));
        }
    }

    private static void add(
            TarArchiveOutputStream tar, String name, long bytes, InputStream content)
            throws IOException {
        var entry = new TarArchiveEntry(name);
        entry.setSize(bytes);
        entry.setMode(0600);
        entry.setModTime(0);
        tar.putArchiveEntry(entry);
        content.transferTo(tar);
        tar.closeArchiveEntry();
    }
}
