package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// The result of reading a backup's `hold.json`.
///
/// @param counts whether the hold protects the backup
/// @param problem why the hold is untrusted or invalid, if it is
public record RetentionHold(boolean counts, Optional<String> problem) {
    static final RetentionHold NONE = new RetentionHold(false, Optional.empty());

    /// Ignores a hold only if another key validly signed it. A hold with any other defect may be a
    /// corrupt copy of a real one, so it still protects the backup.
    ///
    /// @param owner the key that signed the backup
    public static RetentionHold read(
            BackupStore store, ObjectKey key, BackupId id, VerifyingKey owner) throws IOException {
        try {
            var json = SignedJson.read(SmallObject.read(store, key));
            var strange = json.signing().problem("the hold", owner);
            if (strange.isPresent()) {
                return json.signing() instanceof SignatureStatus.Signed
                        ? new RetentionHold(
                                false, strange.map(why -> why + "; the hold is ignored"))
                        : doubtful(strange.get());
            }
            var held = json.fields().text("id");
            return held.equals(id.toString())
                    ? new RetentionHold(true, Optional.empty())
                    : doubtful(
                            "stored under the wrong name: it is the hold of backup %s"
                                    .formatted(held));
        } catch (NoSuchFileException released) {
            return NONE;
        } catch (DocumentException | UnreadableException damaged) {
            return doubtful("cannot be read: " + damaged.getMessage());
        }
    }

    private static RetentionHold doubtful(String problem) {
        return new RetentionHold(
                true, Optional.of(problem + "; the backup is still treated as held"));
    }
}
