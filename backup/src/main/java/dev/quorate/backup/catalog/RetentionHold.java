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

/// What the `hold.json` of a backup is worth.
///
/// @param counts whether the backup is kept for it
/// @param problem why it is not what it should be
public record RetentionHold(boolean counts, Optional<String> problem) {
    static final RetentionHold NONE = new RetentionHold(false, Optional.empty());

    /// Only a good signature shows that a stranger put it there. Anything else that is wrong with
    /// it may be damage to one of ours, and nothing that was to be kept is deleted for that.
    ///
    /// @param owner who signed the backup
    public static RetentionHold read(
            BackupStore store, ObjectKey key, BackupId id, VerifyingKey owner) throws IOException {
        try {
            var json = SignedJson.read(SmallObject.read(store, key));
            var strange = json.signing().problem("it", owner);
            if (strange.isPresent()) {
                return json.signing() instanceof SignatureStatus.Signed
                        ? new RetentionHold(false, strange.map(why -> why + "; it holds nothing"))
                        : doubtful(strange.get());
            }
            var held = json.fields().text("id");
            return held.equals(id.toString())
                    ? new RetentionHold(true, Optional.empty())
                    : doubtful("it is the one of %s, in another's place".formatted(held));
        } catch (NoSuchFileException released) {
            return NONE;
        } catch (DocumentException | UnreadableException damaged) {
            return doubtful("it cannot be read: " + damaged.getMessage());
        }
    }

    private static RetentionHold doubtful(String problem) {
        return new RetentionHold(true, Optional.of(problem + "; the backup is kept all the same"));
    }
}
