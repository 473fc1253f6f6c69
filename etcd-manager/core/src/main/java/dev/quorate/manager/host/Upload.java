package dev.quorate.manager.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.io.Sha256;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipEncodingHelper;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// A file or a directory tree, in the format that `unpack` in `files.sh` reads: a line with the
/// [Compression], and a tar archive. The archive ends with two lists:
///
/// - `LENGTHS` has the length and name of each log segment. A new segment is 64 MB of zeros after a
///   few records. The zeros are not sent, and the host appends them.
/// - `SHA256SUMS` has the digests of all that was sent.
///
/// @param name the name of `source` in the archive
/// @param database packs `snap/db`, which is the same for all members of a restore
public record Upload(Path source, String name, PackedFile database) {
    /// Tells `unpack` in `files.sh` to use the digests at the end of the archive. They are computed
    /// while the files are sent.
    public static final String TRAILING_CHECKSUMS = "-";

    private static final long BYTES_PER_SECOND_MIN = 100_000;
    private static final int TAR_BLOCK_BYTES = 512;
    private static final int SCAN_BYTES = 1 << 16;

    /// Returns an upload to one host.
    public static Upload of(Path source, String name) {
        return new Upload(source, name, PackedFile.sentOnce());
    }

    /// Returns the upload of `member` in a data directory, which is one of several with this
    /// database.
    public static Upload ofMember(Path dataDirectory, PackedFile database) {
        return new Upload(dataDirectory.resolve("member"), "member", database);
    }

    /// Returns the time that a slow link needs. SSH detects a dead link much earlier.
    public Duration transferTime() throws IOException {
        return Duration.ofSeconds(
                files().stream().mapToLong(Upload::length).sum() / BYTES_PER_SECOND_MIN);
    }

    /// Writes the upload, and closes the stream.
    public void writeTo(OutputStream out) throws IOException {
        try (out) {
            List<Path> files = files();
            Compression compression = compression(files);
            out.write((compression.word() + "\n").getBytes(UTF_8));

            var lengths = new StringBuilder();
            var checksums = new StringBuilder();
            for (Path file : files) {
                long bytes = Files.size(file);
                if (file.toString().endsWith(".wal")) {
                    lengths.append(bytes).append(' ').append(nameOf(file)).append('\n');
                    bytes = lengthWithoutZeros(file);
                }

                PackedFile packed = file.equals(databaseFile()) ? database : PackedFile.sentOnce();
                out.write(compression.pack(header(nameOf(file), bytes)));
                Sha256 digest = packed.writeTo(out, file, bytes, compression);
                out.write(compression.pack(padding(bytes)));
                checksums.append(digest).append("  ").append(nameOf(file)).append('\n');
            }

            checksums.append(writeList(out, "LENGTHS", lengths, compression)).append("  LENGTHS\n");
            var _ = writeList(out, "SHA256SUMS", checksums, compression);
            out.write(compression.pack(new byte[2 * TAR_BLOCK_BYTES]));
        }
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> tree = Files.walk(source)) {
            return tree.filter(Files::isRegularFile).toList();
        }
    }

    private Path databaseFile() {
        return source.resolve("snap/db");
    }

    private String nameOf(Path file) {
        return Path.of(name).resolve(source.relativize(file)).toString();
    }

    private Compression compression(List<Path> files) throws IOException {
        if (files.contains(databaseFile())) {
            return database.compression(databaseFile());
        }
        return Compression.suiting(
                files.stream().max(Comparator.comparingLong(Upload::length)).orElseThrow());
    }

    private static long length(Path file) {
        return file.toFile().length();
    }

    /// Returns an offset after which a file has only zeros.
    private static long lengthWithoutZeros(Path file) throws IOException {
        var zeros = new byte[SCAN_BYTES];
        var block = new byte[SCAN_BYTES];
        long offset = 0;
        long end = 0;
        try (var in = Files.newInputStream(file)) {
            for (int read; (read = in.readNBytes(block, 0, SCAN_BYTES)) > 0; ) {
                offset += read;
                if (!Arrays.equals(block, 0, read, zeros, 0, read)) {
                    end = offset;
                }
            }
        }
        return end;
    }

    private static Sha256 writeList(
            OutputStream out, String name, StringBuilder lines, Compression compression)
            throws IOException {
        byte[] content = lines.toString().getBytes(UTF_8);
        out.write(compression.pack(header(name, content.length)));
        out.write(compression.pack(content));
        out.write(compression.pack(padding(content.length)));

        MessageDigest digest = Sha256.newDigest();
        digest.update(content);
        return Sha256.of(digest);
    }

    private static byte[] header(String name, long bytes) throws IOException {
        var entry = new TarArchiveEntry(name);
        entry.setSize(bytes);
        entry.setMode(0600);
        entry.setModTime(0);
        var header = new byte[TAR_BLOCK_BYTES];
        // Only the star format can hold a size of 8 GiB.
        entry.writeEntryHeader(
                header, ZipEncodingHelper.getZipEncoding(UTF_8), /* starMode= */ true);
        return header;
    }

    private static byte[] padding(long bytes) {
        return new byte[Math.floorMod(-bytes, TAR_BLOCK_BYTES)];
    }
}
