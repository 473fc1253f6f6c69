package dev.quorate.app.restore;

import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Optional;

/// The reason why a plan does not summarize the contents of a backup. It is always shown, so that a
/// missing summary is not read as "no Kubernetes encryption keys required".
///
/// @param encrypted whether no available identity decrypts the backup
/// @param bytes the download size if it is over the limit; otherwise 0
public record InspectionSkipped(boolean encrypted, long bytes) {
    /// Smaller backups are inspected automatically.
    private static final long INSPECT_BYTES_MAX = 64L << 20;

    /// @param openable whether the backup is unencrypted or an identity decrypts it
    /// @param inspect whether to ignore the size limit
    /// @return empty if the backup should be inspected
    public static Optional<InspectionSkipped> of(boolean openable, long bytes, boolean inspect) {
        boolean large = !inspect && bytes > INSPECT_BYTES_MAX;
        if (openable && !large) {
            return Optional.empty();
        }
        return Optional.of(new InspectionSkipped(!openable, large ? bytes : 0));
    }

    public String text() {
        var options = new ArrayList<String>();
        if (encrypted) {
            options.add("--recovery-kit FILE or --identity FILE");
        }
        if (bytes > 0) {
            options.add("--inspect (downloads %s)".formatted(Text.size(bytes)));
        }
        return "not inspected, so required Kubernetes encryption keys are unknown; add "
                + String.join(" and ", options);
    }
}
