package dev.quorate.app.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.Clusters;
import dev.quorate.app.TestState;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

@SuppressWarnings("NullAway.Init")
class SavedCredentialsTest {
    private static final Map<String, String> SAVED =
            Map.of("AWS_ACCESS_KEY_ID", "saved", "AWS_SECRET_ACCESS_KEY", "a\"b$c\\d`e");

    @TempDir private Path directory;
    private Clusters clusters;
    private Path file;
    private boolean installed = true;

    @BeforeEach
    void install() throws IOException {
        clusters = new TestState(directory.resolve("state")).services().clusters();
        file =
                Files.writeString(
                        directory.resolve("store.env"),
                        CredentialsFile.with(UnitFiles.CREDENTIALS, "", SAVED));
        clusters.registry()
                .register(
                        spec("prod", "s3://first/etcd", "s3://second"),
                        SigningKey.create(),
                        Set.of())
                .close();
        clusters.registry()
                .registerToRestore(
                        spec("guest", "s3://first/etcd", "s3://foreign"),
                        SigningKey.create(),
                        Map.of())
                .close();
    }

    private AdoptedSpec spec(String name, String store, String secondary) throws IOException {
        String yaml =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec:
                  external: {endpoints: ["http://127.0.0.1:1"]}
                  backup: {store: "%s", secondary: {store: "%s"}}
                """
                        .formatted(name, store, secondary);
        Path written = Files.writeString(directory.resolve(name + ".yaml"), yaml);
        return (AdoptedSpec) new SpecReader(directory).readStored(written).orThrow();
    }

    /// Returns the saved variables that a store is opened with.
    private Map<String, String> offeredTo(StoreAddress address, StoreSettings settings) {
        var opened = new ArrayList<StoreSettings>();
        StoreOpener recording =
                (_, used) -> {
                    opened.add(used);
                    return Stores.open(new StoreAddress.Directory(directory));
                };
        new SavedCredentials(recording, clusters, () -> installed, file)
                .open(address, settings)
                .close();
        assertThat(opened.getFirst().toString()).doesNotContain("a\"b");
        return opened.getFirst().saved().map(StoreSettings.SavedVariables::values).orElse(Map.of());
    }

    private Map<String, String> offeredTo(String address) {
        return offeredTo(StoreAddress.parse(address), StoreSettings.DEFAULT);
    }

    @Test
    void applyToTheStoresInTheSpecs() {
        StoreAddress earlier =
                StoreAddress.parse("s3://first/etcd").asOf(Optional.of(Instant.EPOCH));

        assertThat(offeredTo("s3://first/etcd")).isEqualTo(SAVED);
        assertThat(offeredTo("s3://second")).isEqualTo(SAVED);
        assertThat(offeredTo(earlier, StoreSettings.DEFAULT)).isEqualTo(SAVED);
    }

    @Test
    void applyToNoOtherStoreOrServer() {
        StoreAddress elsewhere =
                StoreAddress.fromSettings(
                        Map.of("store", "s3://second", "s3-endpoint", "http://127.0.0.1:1"));

        assertThat(offeredTo("s3://first")).isEmpty();
        assertThat(offeredTo(elsewhere, StoreSettings.DEFAULT)).isEmpty();
    }

    @Test
    void neverApplyToAClusterThatIsRegisteredOnlyToRestore() {
        assertThat(offeredTo("s3://foreign")).isEmpty();
        assertThat(
                        offeredTo(
                                StoreAddress.parse("s3://first/etcd"),
                                StoreSettings.DEFAULT.fromSpecOf("guest")))
                .isEmpty();
    }

    @Test
    void applyOnlyToTheDaemonsStateDirectory() {
        installed = false;

        assertThat(offeredTo("s3://first/etcd")).isEmpty();
    }

    @Test
    void carryTheFlawOfAFileThatSystemdIgnores() throws IOException {
        Files.writeString(file, "AWS_ACCESS_KEY_ID=saved\n", StandardCharsets.UTF_16);
        var opened = new ArrayList<StoreSettings>();
        StoreOpener recording =
                (_, used) -> {
                    opened.add(used);
                    return Stores.open(new StoreAddress.Directory(directory));
                };

        new SavedCredentials(recording, clusters, () -> true, file)
                .open(StoreAddress.parse("s3://second"), StoreSettings.DEFAULT)
                .close();

        StoreSettings.SavedVariables saved = opened.getFirst().saved().orElseThrow();
        assertThat(saved.values()).isEqualTo(System.getenv());
        assertThat(saved.flaw().orElseThrow()).contains("systemd ignores " + file, "UTF-16");
    }
}
