package dev.quorate.manager.release.install;

import com.google.common.io.ByteStreams;

import dev.quorate.Text;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.release.EtcdBinary;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/// Extracts etcd's binaries, and nothing else, from a `.tar.gz` archive.
///
/// Only regular files with the name of a binary, at the top level or one directory below, are
/// extracted. They are written under that name alone, so no entry can escape the target directory.
final class ArchiveUnpacker {
    private static final int ENTRIES_MAX = 10_000;
    static final long BINARY_BYTES_MAX = 256L << 20;
    private static final long UNPACKED_BYTES_MAX = 1L << 30;

    private ArchiveUnpacker() {}

    /// @throws IOException if the file is not such an archive, is corrupt, or exceeds the limits
    static void unpack(Path archive, Path target) throws IOException {
        try (var file = Files.newInputStream(archive);
                var gzip = new GZIPInputStream(file, 1 << 16)) {
            var limited = ByteStreams.limit(gzip, UNPACKED_BYTES_MAX);
            extract(new TarArchiveInputStream(limited), target);
            // The gzip checksum follows the end of the tar.
            ByteStreams.exhaust(limited);
            if (gzip.read() >= 0) {
                throw tooLarge();
            }
        } catch (ZipException e) {
            throw new IOException(
                    "%s is not a valid .tar.gz archive: %s".formatted(archive, e.getMessage()), e);
        } catch (EOFException e) {
            throw new IOException("%s is truncated".formatted(archive), e);
        }
    }

    private static void extract(TarArchiveInputStream tar, Path target) throws IOException {
        var extracted = EnumSet.noneOf(EtcdBinary.class);
        var entries = 0;
        for (var entry = next(tar); entry.isPresent(); entry = next(tar)) {
            var size = entry.get().getRealSize();
            if (++entries > ENTRIES_MAX) {
                throw new IOException("the archive has more than " + ENTRIES_MAX + " entries");
            }
            if (size > UNPACKED_BYTES_MAX - tar.getBytesRead()) {
                throw tooLarge();
            }
            var binary = binary(entry.get());
            if (binary.isPresent()) {
                if (!extracted.add(binary.get())) {
                    throw new IOException(
                            "the archive contains " + binary.get().fileName() + " twice");
                }
                write(tar, size, target.resolve(binary.get().fileName()));
            }
        }
    }

    private static Optional<TarArchiveEntry> next(TarArchiveInputStream tar) throws IOException {
        try {
            var entry = Optional.ofNullable(tar.getNextEntry());
            if (entry.isPresent() && !entry.get().isCheckSumOK()) {
                throw new IOException("wrong header checksum");
            }
            return entry;
        } catch (ZipException | EOFException compression) {
            throw compression;
        } catch (IOException e) {
            throw new IOException(
                    "the file is not a tar archive, or is corrupt: " + e.getMessage(), e);
        }
    }

    private static void write(InputStream content, long size, Path file) throws IOException {
        if (size > BINARY_BYTES_MAX) {
            throw new IOException(
                    "%s in the archive is larger than %s"
                            .formatted(file.getFileName(), Text.size(BINARY_BYTES_MAX)));
        }
        DiskReserve.copy(content, file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static Optional<EtcdBinary> binary(TarArchiveEntry entry) {
        var type = entry.getLinkFlag();
        var parts = List.of(entry.getName().replaceFirst("^\\./", "").split("/", -1));
        return (type == TarConstants.LF_NORMAL || type == TarConstants.LF_OLDNORM)
                        && parts.size() <= 2
                        && !parts.contains("..")
                        && !parts.contains("")
                ? EtcdBinary.named(parts.getLast())
                : Optional.empty();
    }

    private static IOException tooLarge() {
        return new IOException("the archive unpacks to more than " + Text.size(UNPACKED_BYTES_MAX));
    }
}
