package dev.quorate.app.restore;

import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Optional;

/// Why a plan did not look inside what would be brought back. Without a word, who reads it would
/// take it that Kubernetes needs no keys for its values.
///
/// @param sealed whether nobody here can open it
/// @param bytes that would be fetched; 0 when that is no obstacle
public record InspectionSkipped(boolean sealed, long bytes) {
    /// What is small is fetched without being asked for.
    private static final long INSPECT_BYTES_MAX = 64L << 20;

    /// @param openable whether somebody here can open it
    /// @param inspect whether it is to be fetched whatever its size
    /// @return empty when it is to be looked at
    public static Optional<InspectionSkipped> of(boolean openable, long bytes, boolean inspect) {
        boolean large = !inspect && bytes > INSPECT_BYTES_MAX;
        return openable && !large
                ? Optional.empty()
                : Optional.of(new InspectionSkipped(!openable, large ? bytes : 0));
    }

    public String text() {
        var ways = new ArrayList<String>();
        if (sealed) {
            ways.add("--identity FILE opens it");
        }
        if (bytes > 0) {
            ways.add("--inspect fetches its " + Text.size(bytes));
        }
        return "not looked at, nor for encryption keys that Kubernetes needs: "
                + String.join(", ", ways);
    }
}
