package dev.quorate.backup.catalog;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/// Finds untrusted or invalid verification and drill records. The catalog ignores them, but they
/// can indicate that another party writes to the store.
///
/// @param trusted the key that must have signed each record
/// @param unread receives the records that the store does not return
public record UntrustedRecords(
        BackupStore store,
        RepositoryLayout layout,
        VerifyingKey trusted,
        UnreadObjects.Collector unread) {
    /// @param folder the prefix of all verification records, or a prefix within it
    public List<Unreadable> in(String folder) throws IOException {
        var untrusted = UnusableObjects.ofDocuments();
        try (var objects = layout.list(store, folder)) {
            ConcurrentReads.forEach(
                    objects.map(StoredObject::key).filter(this::wouldBeRead),
                    key ->
                            problem(key)
                                    .map(why ->
                                            new Unreadable(key, why + "; the record is ignored")),
                    found -> found.ifPresent(untrusted::add));
        }
        return untrusted.list();
    }

    private boolean wouldBeRead(ObjectKey key) {
        return key.text().startsWith(layout.controlPlaneFiles())
                || RepositoryLayout.parseBackupKey(key, layout.verifications()).isPresent()
                || layout.drillTime(key).isPresent();
    }

    private Optional<Problem> problem(ObjectKey key) throws IOException {
        try {
            var json = SignedJson.read(store, key);
            if (json.signatureStatus().isRevokedBy(trusted)) {
                return Optional.empty();
            }
            var signatureProblem = json.signatureStatus().problem("the record", trusted);
            return signatureProblem.isPresent()
                            || key.text().startsWith(layout.controlPlaneFiles())
                            || matchesName(key, json)
                    ? signatureProblem
                    : Optional.of(new Problem("validly signed, but stored under the wrong name"));
        } catch (UnreadableException failure) {
            unread.add(failure);
            return Optional.empty();
        } catch (NoSuchFileException removed) {
            return Optional.empty();
        } catch (DocumentException damaged) {
            return Optional.of(new Problem("cannot be read: " + damaged.getMessage()));
        }
    }

    private boolean matchesName(ObjectKey key, SignedJson json) {
        try {
            if (key.text().endsWith("/" + RepositoryLayout.ACCEPTANCE)) {
                return layout.acceptance(json.as(Suspicion.Acceptance.class)).equals(key);
            }
            return layout.drillTime(key).isPresent()
                    ? layout.drill(json.as(DrillRecord.class)).equals(key)
                    : layout.verification(json.as(VerificationRecord.class)).equals(key);
        } catch (DocumentException newerFormat) {
            return true;
        }
    }
}
