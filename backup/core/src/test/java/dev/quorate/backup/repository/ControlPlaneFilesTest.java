package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.copy.RepositoryCopy;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Tests the versions of control plane files in a store.
public class ControlPlaneFilesTest {
    private static final SigningKey KEY = SigningKey.create();

    @TempDir private Path root;
    private ControlPlaneFiles saved;

    @BeforeEach
    void openStore() throws IOException {
        var store = Stores.openOrCreate(new StoreAddress.Directory(root), StoreSettings.DEFAULT);
        saved = BackupRepository.open(store, "prod").controlPlaneFiles();
    }

    /// Returns a directory, a link, and an encryption configuration with this comment.
    public static NodeFiles files(String comment) {
        var entries = new TreeMap<String, NodeFiles.Entry>();
        entries.put("/etc/", new NodeFiles.Entry(0750, 0, 0, "", ""));
        entries.put("/etc/current", new NodeFiles.Entry(0777, 0, 0, "/etc/keys.yaml", ""));
        entries.put(
                "/etc/keys.yaml",
                new NodeFiles.Entry(0640, 7, 3_000_000, "", "")
                        .withText("kind: EncryptionConfiguration # " + comment));
        return new NodeFiles(entries);
    }

    private boolean save(String node, String comment, long second) throws Exception {
        var recipients = AgeTestKeys.RECIPIENTS.texts();
        return saved.save(
                versions(), node, files(comment), recipients, KEY, Instant.ofEpochSecond(second));
    }

    private List<Version> versions() throws IOException {
        return saved.versions(KEY.verifyingKey());
    }

    @Test
    void onlyTheIdentityOpensAVersion() throws Exception {
        save("h1", "first", 10);

        var version = versions().getFirst();
        assertThat(version.open(AgeTestKeys.right(root))).isEqualTo(files("first"));
        assertThat(files("first").encryptionConfigs())
                .containsExactly("kind: EncryptionConfiguration # first");
        assertThatThrownBy(() -> version.open(AgeIdentities.NONE))
                .hasMessageContaining("encrypted for the escrow recipient age1");
        assertThatThrownBy(
                        () -> saved.save(List.of(), "h1", files(""), List.of(), KEY, Instant.EPOCH))
                .hasMessageContaining("never stored unencrypted");
    }

    @Test
    void storesAVersionOnlyIfTheFilesOfThatNodeHaveChanged() throws Exception {
        assertThat(save("h1", "first", 10)).isTrue();
        assertThat(save("h2", "first", 11)).isTrue();
        assertThat(save("h1", "first", 12)).isFalse();
        assertThat(save("h1", "second", 13)).isTrue();
        assertThat(save("h1", "first", 5)).as("after the clock was set back").isTrue();

        assertThat(versions()).extracting(Version::check).hasSize(4).doesNotHaveDuplicates();
        var newest = ControlPlaneFiles.newest(versions(), "h1").orElseThrow();
        assertThat(newest.open(AgeTestKeys.right(root))).isEqualTo(files("first"));
    }

    @Test
    void noOtherVersionTakesThePlaceOfAnUnreadableOne() throws Exception {
        for (int second = 10; second <= 30; second += 10) {
            save("h1", "v" + second, second);
        }
        var shown = FaultyObjectStore.unreadable(saved.store(), versions().get(1).key().text(), 0);

        var listing = new ControlPlaneFiles(shown, saved.layout()).list(KEY.verifyingKey());

        listing.requireRead("h1");
        listing.requireRead("h1", Instant.ofEpochSecond(15));
        assertThatThrownBy(() -> listing.requireRead("h1", Instant.ofEpochSecond(25)))
                .hasMessageStartingWith("cannot rebuild node h1: cannot read");
    }

    @Test
    void aPointNeedsTheVersionsAroundIt() throws Exception {
        save("former", "a", 1);
        for (int second = 10; second <= 40; second += 10) {
            save("h1", "v" + second, second);
        }

        assertThat(ControlPlaneFiles.neededAt(versions(), List.of("h1"), Instant.ofEpochSecond(25)))
                .extracting(at -> at.savedAt().getEpochSecond())
                .containsExactly(20L, 30L);
        assertThat(ControlPlaneFiles.neededAt(versions(), List.of("h1"), Instant.ofEpochSecond(5)))
                .extracting(at -> at.savedAt().getEpochSecond())
                .containsExactly(1L, 10L);
    }

    @Test
    void dataOfUnknownAgeMayNeedEveryVersion() throws Exception {
        for (int second = 10; second <= 30; second += 10) {
            save("h1", "v" + second, second);
        }

        assertThat(ControlPlaneFiles.neededAt(versions(), List.of("h1"), Instant.EPOCH)).hasSize(3);
    }

    @Test
    void copiesOnlyAuthenticVersions(@TempDir Path other, @TempDir Path scratch) throws Exception {
        save("h1", "first", 10);
        var genuine = versions().getFirst();
        saved.save(
                List.of(),
                "h1",
                files("forged"),
                genuine.recipients(),
                SigningKey.create(),
                Instant.now());
        var target = Stores.openOrCreate(new StoreAddress.Directory(other), StoreSettings.DEFAULT);
        var context =
                new RepositoryCopy.Context(
                        Optional.empty(),
                        false,
                        HighWatermark.NONE,
                        new HashMap<>(),
                        ScratchDirectory.at(scratch),
                        () -> {},
                        EncryptionGate.withoutSpec(
                                new StoreAddress.Directory(other),
                                target,
                                "prod",
                                KEY.verifyingKey()),
                        TransferListener.none(),
                        InstantSource.system());

        var result =
                new RepositoryCopy(saved.store(), target, "prod", KEY.verifyingKey()).run(context);

        assertThat(result.rejected()).isEqualTo(1);
        assertThat(
                        BackupRepository.open(target, "prod")
                                .controlPlaneFiles()
                                .versions(KEY.verifyingKey()))
                .containsExactly(genuine);
        assertThat(
                        BackupRepository.open(saved.store(), "prod")
                                .untrustedRecords(
                                        KEY.verifyingKey(), new UnreadObjects.Collector()))
                .hasSize(1);
    }

    @Test
    void ignoresForgedAndRenamedVersions() throws Exception {
        save("h1", "first", 10);
        var genuine = versions().getFirst();
        var file = root.resolve(genuine.key().text());
        Files.copy(file, file.resolveSibling("20300101T000000.000Z.json"));
        saved.save(
                List.of(),
                "h1",
                files("forged"),
                genuine.recipients(),
                SigningKey.create(),
                Instant.now());

        assertThat(versions()).containsExactly(genuine);
    }
}
