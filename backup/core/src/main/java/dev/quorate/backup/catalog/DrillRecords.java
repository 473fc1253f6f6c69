package dev.quorate.backup.catalog;

import com.google.common.collect.Comparators;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Reads and writes the drill records in a backup store.
public final class DrillRecords {
    /// Anyone who can write to the store can add names.
    private static final int LISTED_MAX = 10_000;

    private final BackupStore store;
    private final RepositoryLayout layout;

    private DrillRecords(BackupStore store, RepositoryLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    /// Opens a cluster's drill records without contacting the store. The caller closes the store.
    public static DrillRecords open(BackupStore store, String cluster) {
        return new DrillRecords(store, new RepositoryLayout(cluster));
    }

    public void record(DrillRecord drill, SigningKey key) throws IOException, InterruptedException {
        store.put(
                layout.drill(drill),
                ObjectSource.of(SignedJson.write(drill, key)),
                PutCondition.IF_ABSENT);
    }

    /// Returns the most recent drills signed by the trusted key, newest first.
    ///
    /// @param limit the maximum number to return
    public List<DrillRecord> newest(VerifyingKey trusted, int limit) throws IOException {
        List<ObjectKey> keys;
        try (var objects = layout.list(store, layout.verifications())) {
            keys =
                    objects.map(StoredObject::key)
                            .filter(key -> layout.drillTime(key).isPresent())
                            .collect(
                                    Comparators.greatest(
                                            LISTED_MAX,
                                            Comparator.comparing(
                                                    key -> layout.drillTime(key).orElseThrow())));
        }
        var drills = new ArrayList<DrillRecord>();
        for (var key : keys) {
            if (drills.size() == limit) {
                break;
            }
            try {
                var drill = SignedJson.readTrusted(store, key, trusted).as(DrillRecord.class);
                if (layout.drill(drill).equals(key)) {
                    drills.add(drill);
                }
            } catch (DocumentException | UnreadableException | NoSuchFileException unusable) {
                // Skip records that are deleted, corrupt or in a newer format.
            }
        }
        return drills;
    }
}
