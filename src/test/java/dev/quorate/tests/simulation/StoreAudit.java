package dev.quorate.tests.simulation;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.simulation.ModelSite;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Checks each write to the store: a replaced manager only adds, and no retired recipient or
/// signing key returns.
final class StoreAudit {
    private final ModelSite site;
    private final Set<List<String>> retiredRecipients = ConcurrentHashMap.newKeySet();
    private final Set<String> retiredKeys = ConcurrentHashMap.newKeySet();

    private boolean eitherManager;

    StoreAudit(ModelSite site) {
        this.site = site;
    }

    /// @param recipients empty if backups were not encrypted
    void retireRecipients(List<String> recipients) {
        retiredRecipients.add(recipients);
    }

    void retireKey(String fingerprint) {
        retiredKeys.add(fingerprint);
    }

    /// Records that the operator has gone back on purpose. That never brings a key back.
    void allowOlderRecipients() {
        retiredRecipients.clear();
    }

    /// Records that the second machine may take over.
    void allowEitherManager() {
        eitherManager = true;
    }

    void destroying(ObjectKey key, boolean deposed) {
        if (deposed && !eitherManager) {
            site.violate("a replaced manager deletes or overwrites " + key);
        }
    }

    void written(BackupStore store, ObjectKey key) throws IOException {
        String name = key.text();
        if (name.endsWith(RepositoryLayout.MANIFEST) && !retiredRecipients.isEmpty()) {
            List<String> recipients =
                    SignedJson.read(store, key)
                            .as(Manifest.class)
                            .encryption()
                            .map(Manifest.Encryption::recipients)
                            .orElse(List.of());
            if (retiredRecipients.contains(recipients)) {
                site.violate("%s has the retired recipients %s".formatted(key, recipients));
            }
        }
        // An outdated manager may add backups, which the new key does not endorse. It must never
        // sign the settings again.
        if (name.matches(".*/(claim|cluster|escrow)\\.json")
                && !retiredKeys.isEmpty()
                && SignedJson.read(store, key).signatureStatus()
                        instanceof SignatureStatus.Signed signed) {
            requireNotRetired(signed.signer().fingerprint());
        }
    }

    void requireNotRetired(String fingerprint) {
        if (retiredKeys.contains(fingerprint)) {
            site.violate("the retired signing key %s is in use again".formatted(fingerprint));
        }
    }
}
