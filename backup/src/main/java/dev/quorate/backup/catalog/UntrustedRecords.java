package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;

/// Finds the proofs and drills that count for nothing. A catalogue passes over them, since it reads
/// only those that tell something; but they show that somebody else writes to the store.
///
/// @param trusted who signs those that count
public record UntrustedRecords(BackupStore store, RepositoryLayout layout, VerifyingKey trusted) {
    /// @param folder that of all proofs, or one within it
    public List<Unreadable> in(String folder) throws IOException {
        List<ObjectKey> keys;
        try (var objects = store.list(folder)) {
            keys = objects.map(StoredObject::key).filter(this::wouldBeRead).toList();
        }
        try {
            return keys.stream()
                    .gather(Gatherers.mapConcurrent(CatalogReader.READS_AT_ONCE, this::strange))
                    .flatMap(Optional::stream)
                    .toList();
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }

    private Optional<Unreadable> strange(ObjectKey key) {
        try {
            return problem(key).map(why -> new Unreadable(key, why + "; it proves nothing"));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private boolean wouldBeRead(ObjectKey key) {
        return RepositoryLayout.place(key, layout.proofs()).isPresent()
                || layout.drillTime(key).isPresent();
    }

    private Optional<String> problem(ObjectKey key) throws IOException {
        try {
            var json = SignedJson.read(SmallObject.read(store, key));
            var stranger = json.signing().problem("it", trusted);
            return stranger.isPresent() || inItsPlace(key, json.fields())
                    ? stranger
                    : Optional.of("it is ours, in another's place");
        } catch (NoSuchFileException | UnreadableException removedOrInColdStorage) {
            return Optional.empty();
        } catch (DocumentException damaged) {
            return Optional.of("it cannot be read: " + damaged.getMessage());
        }
    }

    private boolean inItsPlace(ObjectKey key, JsonFields fields) {
        try {
            return layout.drillTime(key).isPresent()
                    ? layout.drill(DrillRecord.read(fields)).equals(key)
                    : layout.isPlaceOf(VerificationRecord.read(fields), key);
        } catch (DocumentException ofANewerQuorate) {
            return true;
        }
    }
}
