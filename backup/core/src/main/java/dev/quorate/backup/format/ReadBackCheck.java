package dev.quorate.backup.format;

import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;
import com.google.common.io.ByteStreams;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/// Reads an object back after its upload and compares it with the bytes that were sent.
///
/// A CRC is enough here: a malicious store could just as well alter the object later, and every
/// later read checks the SHA-256. Checking it here too would add 5% to the backup time on CPUs
/// without SHA instructions.
///
/// @param bytes the number of bytes sent
/// @param crc32c the checksum of the bytes sent
public record ReadBackCheck(long bytes, long crc32c) {
    private static final int READ_BYTES = 64 << 10;

    /// Checks an encrypted object without decrypting it.
    ///
    /// @return the problem, if any
    public Optional<Problem> checkEncrypted(
            BackupStore store, ObjectKey key, TransferListener listener) throws IOException {
        return read(store, key, listener, stored -> stored);
    }

    /// Checks a compressed object and decompresses it, which also verifies the zstd checksum.
    ///
    /// @param rawBytes the uncompressed size, which limits decompression of a malicious object
    /// @return the problem, if any
    public Optional<Problem> checkCompressed(
            BackupStore store, ObjectKey key, long rawBytes, TransferListener listener)
            throws IOException {
        return read(
                store,
                key,
                listener,
                stored -> ByteStreams.limit(new ZstdInputStream(stored), rawBytes + 1));
    }

    private Optional<Problem> read(
            BackupStore store, ObjectKey key, TransferListener listener, Decoder decoder)
            throws IOException {
        try (var stored =
                        new CheckedInputStream(StoredInput.open(store, key, bytes), new CRC32C());
                var content = decoder.of(stored)) {
            var buffer = new byte[READ_BYTES];
            for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
                listener.transferred(read);
            }
            return stored.getChecksum().getValue() == crc32c
                    ? Optional.empty()
                    : Optional.of(new Problem("checksum mismatch"));
        } catch (NoSuchFileException gone) {
            return Optional.of(new Problem("object not found"));

        } catch (ZstdIOException malformed) {
            return Optional.of(new Problem("decompression failed: " + malformed.getMessage()));
        }
    }

    private interface Decoder {
        InputStream of(InputStream stored) throws IOException;
    }
}
