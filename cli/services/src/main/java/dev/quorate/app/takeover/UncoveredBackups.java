package dev.quorate.app.takeover;

import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The backups that the new key of a takeover does not endorse. They stay in the store, but a
/// restore with the new fingerprint ignores them.
///
/// @param oldSigner the fingerprint of the key that the takeover replaces
/// @param ofOldKey those that this fingerprint restores
/// @param ofOtherKeys the others. Their fingerprints are never shown, because the store cannot say
///   whose they are
public record UncoveredBackups(
        String oldSigner, List<BackupId> ofOldKey, List<BackupId> ofOtherKeys) {

    /// Lists the backups of all signers. A catalog that trusts a key omits those that the key
    /// revokes, and most of those of other keys.
    static List<Backup> ofAllSigners(BackupRepository repository) throws IOException {
        return BackupRepository.open(repository.successions().store(), repository.cluster())
                .catalog()
                .backups();
    }

    static UncoveredBackups of(List<Backup> backups, VerifyingKey oldKey) {
        var own = new ArrayList<BackupId>();
        var others = new ArrayList<BackupId>();
        for (Backup backup : backups) {
            if (backup.signatureStatus().isSignedBy(oldKey)) {
                own.add(backup.id());
            } else {
                others.add(backup.id());
            }
        }
        return new UncoveredBackups(oldKey.fingerprint(), own, others);
    }

    int count() {
        return ofOldKey.size() + ofOtherKeys.size();
    }

    /// Names the newest backup of each kind, with the options that restore it.
    public List<String> lines() {
        var lines = new ArrayList<String>();
        if (!ofOldKey.isEmpty()) {
            lines.addAll(describe(ofOldKey, "this manager's old key", oldSigner));
        }
        if (!ofOtherKeys.isEmpty()) {
            lines.addAll(
                    describe(
                            ofOtherKeys,
                            "another key",
                            "FINGERPRINT  # from the other manager, not from the store"));
        }
        return lines;
    }

    private static List<String> describe(List<BackupId> ids, String signer, String trust) {
        BackupId newest = Collections.max(ids);
        return List.of(
                "Exclude    %s of %s, the newest at revision %d (%s); to restore it, use"
                        .formatted(
                                Text.count(ids.size(), "backup"),
                                signer,
                                newest.revision(),
                                Text.time(newest.takenAt())),
                "           --to-backup %s --trust %s".formatted(newest, trust));
    }
}
