package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.backup.StoreTrial;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreContract;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.SeaweedServer;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Runs the store contract against SeaweedFS.
class SeaweedStoreIT implements StoreContract {
    private static SeaweedServer server;

    private final String prefix = "team/" + UUID.randomUUID();

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = new SeaweedServer(directory);
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @Override
    public StoreAddress address() {
        return new S3Address(
                SeaweedServer.BUCKET,
                prefix,
                new S3Options(
                        Optional.of(server.endpoint()), Optional.empty(), true, Optional.empty()));
    }

    @Override
    public StoreSettings settings() {
        return new StoreSettings(
                Optional.of(SeaweedServer.KEYS),
                PART,
                4,
                5,
                Duration.ofSeconds(30),
                Duration.ofMinutes(1),
                Duration.ofHours(24),
                Optional.empty(),
                Optional.empty());
    }

    @Override
    public int raceRounds() {
        return 3;
    }

    @Test
    void passesTheTrialOfAnAdoption() throws Exception {
        var warnings = new ArrayList<String>();

        new StoreTrial((address, _) -> Stores.open(address, settings()), address(), "prod")
                .run(new WarningCollector(warnings));

        assertThat(warnings).isEmpty();
    }

    /// Pages end inside and between the folders of a repository.
    @Test
    void listsNestedFoldersWithEveryPageSize() throws Exception {
        var keys =
                List.of(
                        "p/a-1/x/data",
                        "p/a-1/x/manifest",
                        "p/a-1/y/data",
                        "p/a.json",
                        "p/a/x/data",
                        "p/a/y/data",
                        "p/b");
        try (var store = Stores.open(address(), settings())) {
            for (String key : keys) {
                store.put(new ObjectKey(key), ObjectSource.of(new byte[1]), PutCondition.ALWAYS);
            }

            for (int pageKeys = 1; pageKeys <= keys.size(); pageKeys++) {
                assertThat(store.list("p/", pageKeys).map(object -> object.key().text()))
                        .as("pages of %d", pageKeys)
                        .isEqualTo(keys);
            }
        }
    }
}
