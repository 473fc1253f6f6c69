package dev.quorate.restore.keys;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/// A key of a [KeyPlan].
///
/// @param value the wanted value; empty if the key is not to exist
/// @param bytes the size of that value
/// @param liveRevision the revision at which the plan saw the key; 0 if it did not exist
/// @param liveBytes the size of its value then
/// @param liveValue that value, if the key existed and the plan keeps values
public record PlannedKey(
        KeyAction action,
        byte[] key,
        Optional<byte[]> value,
        int bytes,
        long liveRevision,
        int liveBytes,
        Optional<byte[]> liveValue) {
    /// More than a table shows of a value.
    private static final int SHOWN_BYTES = 512;

    public boolean exists() {
        return liveRevision != 0;
    }

    /// Returns this key with the beginnings of its values.
    PlannedKey shortened() {
        return new PlannedKey(
                action,
                key,
                value.map(PlannedKey::beginning),
                bytes,
                liveRevision,
                liveBytes,
                liveValue.map(PlannedKey::beginning));
    }

    private static byte[] beginning(byte[] value) {
        int end = Math.min(value.length, SHOWN_BYTES);
        // Text that is cut within a character would be printed as binary data.
        while (end < value.length && end > SHOWN_BYTES - 3 && (value[end] & 0xc0) == 0x80) {
            end--;
        }
        return end == value.length ? value : Arrays.copyOf(value, end);
    }

    boolean isWritten(OnConflict policy) {
        return switch (action) {
            case CREATE, UPDATE, DELETE -> true;
            case CONFLICT -> policy == OnConflict.OVERWRITE;
            case UNCHANGED, LEASED -> false;
        };
    }

    void writeTo(DataOutputStream out) throws IOException {
        out.writeUTF(action.name());
        KeySpool.writeBytes(out, key);
        KeySpool.writeBytes(out, value.orElse(null));
        out.writeInt(bytes);
        out.writeLong(liveRevision);
        out.writeInt(liveBytes);
        KeySpool.writeBytes(out, liveValue.orElse(null));
    }

    static PlannedKey read(DataInputStream in) throws IOException {
        return new PlannedKey(
                KeyAction.valueOf(in.readUTF()),
                KeySpool.readBytes(in).orElseThrow(),
                KeySpool.readBytes(in),
                in.readInt(),
                in.readLong(),
                in.readInt(),
                KeySpool.readBytes(in));
    }
}
