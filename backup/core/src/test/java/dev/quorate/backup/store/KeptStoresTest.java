package dev.quorate.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Tests when a daemon opens and closes its stores.
class KeptStoresTest {
    private static final ObjectKey KEY = new ObjectKey("prod/a");

    @TempDir private Path root;
    private StoreAddress address;
    private long nanos;
    private int opened;
    private int closed;
    private final KeptStores stores = new KeptStores(this::counted, () -> nanos);

    private BackupStore counted(StoreAddress at, StoreSettings settings) {
        opened++;
        return new ForwardingStore(Stores.open(at, settings)) {
            @Override
            public void close() {
                closed++;
            }
        };
    }

    @BeforeEach
    void upload() throws Exception {
        address = new StoreAddress.Directory(root);
        try (var store = open("prod")) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), PutCondition.ALWAYS);
        }
    }

    private BackupStore open(String cluster) {
        return stores.openFor(cluster, address, StoreSettings.DEFAULT);
    }

    @Test
    void keepsOneStoreForEachClusterAndCachesNothing() throws Exception {
        try (var store = open("prod")) {
            assertThat(store.find(KEY)).isPresent();
            Files.delete(root.resolve(KEY.text()));

            assertThat(store.find(KEY)).isEmpty();
            assertThat(store.list("prod/")).isEmpty();
            assertThatThrownBy(() -> store.open(KEY, 0)).isInstanceOf(NoSuchFileException.class);
            assertThat(store.find(KEY)).isEmpty();
        }
        assertThat(opened).isEqualTo(1);
        assertThat(closed).isZero();

        open("dev").close();
        assertThat(opened).isEqualTo(2);
    }

    @Test
    void opensAgainAfterAFailureOnRequestAndEveryHour() throws Exception {
        try (var store = open("prod")) {
            Files.createDirectory(root.resolve("folder"));
            assertThatThrownBy(() -> store.find(new ObjectKey("folder")))
                    .isInstanceOf(OperatorException.class);
            assertThat(store.find(KEY)).isPresent();
            assertThat(opened).isEqualTo(2);

            stores.reopen("dev");
            stores.reopen("prod");
            assertThat(store.find(KEY)).isPresent();
            assertThat(opened).isEqualTo(3);

            nanos += Duration.ofHours(1).toNanos();
            assertThat(store.find(KEY)).isPresent();
            assertThat(opened).isEqualTo(4);
            assertThat(closed).isEqualTo(3);
        }
    }

    @Test
    void closesAStoreOnlyAfterItsLastDownload() throws Exception {
        try (var store = open("prod");
                var download = store.open(KEY, 0)) {
            stores.reopen("prod");

            assertThat(closed).isZero();
            assertThat(download.read()).isEqualTo(1);
        }
        assertThat(closed).isEqualTo(1);
    }

    @Test
    void journalSaysWhenItLacksUploads() {
        UploadJournal uploads = stores.uploads("prod", address);
        assertThat(uploads.take()).isEmpty();
        assertThat(uploads.take()).contains(List.of());

        for (int i = 0; i <= 1000; i++) {
            uploads.add(new StoredObject(new ObjectKey("prod/" + i), 1, Instant.EPOCH));
        }

        assertThat(uploads.isEmpty()).isFalse();
        assertThat(uploads.take()).isEmpty();
    }
}
