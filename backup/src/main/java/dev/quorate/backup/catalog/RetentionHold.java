package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// The result of reading a backup's `hold.json`.
///
/// @param effective whether the hold protects the backup
/// @param problem why the hold is untrusted or invalid, if it is
public record RetentionHold(boolean effective, Optional<String> problem) {
    static final RetentionHold NONE = new RetentionHold(false, Optional.empty());

    /// The content of `hold.json`.
    public record Stored(int format, String id, String reason) {}

    /// Ignores a hold only if another key validly signed it. A hold with any other defect may be a
    /// corrupt copy of a real one, so it still protects the backup.
    ///
    /// @param owner the key that signed the backup
    public static RetentionHold read(
            BackupStore store, ObjectKey key, BackupId id, VerifyingKey owner) throws IOException {
        try {
            var json = SignedJson.read(store, key);
            var untrusted = json.signatureStatus().problem("the hold", owner);
            if (untrusted.isPresent()) {
                if (json.signatureStatus().isRevokedBy(owner)) {
                    // The operator may have placed it after a leak.
                    return invalidButEffective(untrusted.get());
                }
                return json.signatureStatus() instanceof SignatureStatus.Signed
                        ? new RetentionHold(
                                false, untrusted.map(why -> why + "; the hold is ignored"))
                        : invalidButEffective(untrusted.get());
            }
            var held = json.as(Stored.class).id();
            return held.equals(id.toString())
                    ? new RetentionHold(true, Optional.empty())
                    : invalidButEffective(
                            "stored under the wrong name: it is the hold of backup %s"
                                    .formatted(held));
        } catch (NoSuchFileException released) {
            return NONE;
        } catch (UnreadableException mayBeReal) {
            return new RetentionHold(true, Optional.empty());
        } catch (DocumentException damaged) {
            return invalidButEffective("cannot be read: " + damaged.getMessage());
        }
    }

    private static RetentionHold invalidButEffective(String problem) {
        return new RetentionHold(
                true, Optional.of(problem + "; the backup is still treated as held"));
    }
}
