package dev.quorate.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// The demo deletes only its own objects from a user's store.
class DemoStoreTest {
    @TempDir Path directory;

    private DemoStore demoStore;

    @BeforeEach
    void createUnrelatedObject() throws Exception {
        demoStore = new DemoStore(new StoreAddress.Directory(directory));
        put("other/cluster.json");
    }

    private void put(String key) throws Exception {
        try (var store = Stores.open(demoStore.address())) {
            store.put(new ObjectKey(key), ObjectSource.of(new byte[] {1}), PutCondition.IF_ABSENT);
        }
    }

    private void recordOwner(String uid) throws Exception {
        try (var store = Stores.open(demoStore.address())) {
            BackupRepository.open(store, "demo")
                    .recordOwner(
                            new ClusterManifest(
                                    "demo",
                                    uid,
                                    new LineageId("0000000000000001-a"),
                                    "",
                                    List.of(),
                                    Map.of(),
                                    Instant.now(),
                                    new FencingToken(Claim.FIRST, SettingsVersion.NONE)),
                            SigningKey.create());
        }
    }

    private List<String> keys() throws Exception {
        try (var store = Stores.open(demoStore.address());
                var objects = store.list("")) {
            return objects.map(object -> object.key().text()).toList();
        }
    }

    @Test
    void deletesTheDemosObjects() throws Exception {
        demoStore.requireFree("demo");
        recordOwner("ours");
        put("demo/log/x");

        demoStore.clear("demo", "ours");

        assertThat(keys()).containsExactly("other/cluster.json");
    }

    @Test
    void keepsAndRefusesRepositoryOfAnotherCluster() throws Exception {
        recordOwner("theirs");

        demoStore.clear("demo", "ours");

        assertThat(keys()).contains("demo/cluster.json");
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> demoStore.requireFree("demo"))
                .satisfies(
                        refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.ALREADY_EXISTS));
    }

    @Test
    void keepsObjectsWithoutAManifest() throws Exception {
        put("demo/log/x");

        assertThatCode(() -> demoStore.clear("demo", "ours")).doesNotThrowAnyException();

        assertThat(keys()).contains("demo/log/x");
    }
}
