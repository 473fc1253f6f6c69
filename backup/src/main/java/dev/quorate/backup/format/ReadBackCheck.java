package dev.quorate.backup.format;

import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;
import com.google.common.io.ByteStreams;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/// Reads what a store has just taken, for the one who sent it. Checksums are enough to tell whether
/// it arrived: a store that forges could as well do so later, and whoever reads a backup then
/// compares its sha256. Here that would be a twentieth of a backup where the processor has none
/// built in.
///
/// @param bytes that were sent
/// @param crc32c of them
public record ReadBackCheck(long bytes, long crc32c) {
    private static final int READ_BYTES = 64 << 10;

    /// Reads a sealed object, which nobody here can open.
    ///
    /// @return what is wrong with it
    public Optional<String> sealed(BackupStore store, ObjectKey key, TransferListener listener)
            throws IOException {
        return read(store, key, listener, stored -> stored);
    }

    /// Reads a packed object and unpacks it: its own checksum tells whether what was packed comes
    /// out again.
    ///
    /// @param unpackedBytes that were packed: a store could give what unpacks without end
    /// @return what is wrong with it
    public Optional<String> packed(
            BackupStore store, ObjectKey key, long unpackedBytes, TransferListener listener)
            throws IOException {
        return read(
                store,
                key,
                listener,
                stored -> ByteStreams.limit(new ZstdInputStream(stored), unpackedBytes + 1));
    }

    private Optional<String> read(
            BackupStore store, ObjectKey key, TransferListener listener, Unpacking unpacking)
            throws IOException {
        try (var stored =
                        new CheckedInputStream(
                                ByteStreams.limit(StoredInput.open(store, key, 0), bytes + 1),
                                new CRC32C());
                var content = unpacking.of(stored)) {
            var buffer = new byte[READ_BYTES];
            for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
                listener.moved(read);
            }
            return stored.getChecksum().getValue() == crc32c
                    ? Optional.empty()
                    : Optional.of("it has other bytes");
        } catch (NoSuchFileException gone) {
            return Optional.of("it is gone");
        } catch (UnreadableException lost) {
            return Optional.of("it cannot be read: " + lost.getMessage());
        } catch (ZstdIOException malformed) {
            return Optional.of("it cannot be unpacked: " + malformed.getMessage());
        }
    }

    private interface Unpacking {
        InputStream of(InputStream stored) throws IOException;
    }
}
