package dev.quorate.backup.catalog;

import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Tests how a manifest determines whether a backup is selectable, only listed, or unreadable.
class CatalogTest {
    private static final Optional<VerifyingKey> NOBODY = Optional.empty();

    @TempDir private Path root;
    private StoredCluster stored;

    @BeforeEach
    void store() throws IOException {
        stored = new StoredCluster(root);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    @Test
    void dataWithoutManifestIsOrphan() throws Exception {
        var manifest = stored.snapshot(NOON);
        Files.delete(stored.file(manifest, "manifest.json"));

        var catalogue = stored.catalogue();

        assertThat(catalogue.backups()).isEmpty();
        assertThat(catalogue.orphans()).hasSize(1);
    }

    @Test
    void manifestUnderWrongNameIsUnreadable() throws Exception {
        var manifest = stored.snapshot(NOON);
        var moved =
                Objects.requireNonNull(stored.file(manifest, "manifest.json").getParent())
                        .resolveSibling("%020d-20260102T130000.000Z".formatted(9999));
        Files.createDirectory(moved);
        Files.copy(stored.file(manifest, "manifest.json"), moved.resolve("manifest.json"));

        var catalogue = stored.catalogue();

        assertThat(catalogue.backups()).hasSize(1);
        assertThat(catalogue.unreadable())
                .singleElement()
                .extracting(Catalog.Unreadable::reason)
                .asString()
                .contains("stored under the wrong name");
    }

    @Test
    void modifiedManifestHasInvalidSignature() throws Exception {
        var manifest = stored.snapshot(NOON);
        var file = stored.file(manifest, "manifest.json");
        var text = Files.readString(file);
        Files.delete(file);
        Files.writeString(
                file, text.replace("\"toolVersion\":\"0.1.0\"", "\"toolVersion\":\"0.1.1\""));

        var listed = stored.catalogue().backups().getFirst();

        assertThat(listed.signing()).isInstanceOf(SignatureStatus.Forged.class);
        assertThat(listed.choosable(stored.key.verifyingKey())).isFalse();
        assertThat(stored.catalogue().latest(stored.key.verifyingKey())).isEmpty();
    }

    @Test
    void listsButDoesNotSelectUnsignedManifest() throws Exception {
        var manifest = stored.snapshot(NOON);
        var file = stored.file(manifest, "manifest.json");
        var text = Files.readString(file);
        Files.delete(file);
        Files.writeString(file, text.replaceFirst("\"signature\":\"[^\"]*\",", ""));

        var listed = stored.catalogue().backups().getFirst();

        assertThat(listed.signing()).isEqualTo(new SignatureStatus.Unsigned());
        assertThat(listed.choosable(stored.key.verifyingKey())).isFalse();
    }

    @Test
    void listsButDoesNotSelectBackupSignedByAnotherKey() throws Exception {
        var own = stored.snapshot(NOON);
        GoldenBackup.publish(
                stored.store,
                GoldenBackup.unpack("3.7.3-history", root),
                NOON.plusSeconds(3600),
                SigningKey.create());

        var catalogue = stored.catalogue();

        assertThat(catalogue.backups()).hasSize(2);
        for (var newest :
                List.of(
                        catalogue.latest(stored.key.verifyingKey()),
                        catalogue.newest(stored.key.verifyingKey()))) {
            assertThat(newest).get().extracting(Backup::manifest).isEqualTo(own);
        }
        var others = catalogue.without(catalogue.backups().getFirst());
        assertThat(others.newest(stored.key.verifyingKey())).isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "[]",
                "null",
                "",
                "{\"format\":2}",
                "{\"format\":1,\"format\":1}",
                "{\"format\":1.5}",
                "{\"format\":\"1\"}",
                "{\"format\":NaN}",
                "{\"format\":-1}",
                "{\"format\":1} trailing",
                "not json"
            })
    void reportsInvalidManifestAndStillListsOthers(String content) throws Exception {
        var good = stored.snapshot(NOON);
        var bad = stored.snapshot(NOON.plusSeconds(1));
        var file = stored.file(bad, "manifest.json");
        Files.delete(file);
        Files.writeString(file, content);

        var catalogue = stored.catalogue();

        assertThat(catalogue.backups()).extracting(Backup::manifest).containsExactly(good);
        assertThat(catalogue.unreadable()).hasSize(1);
    }

    /// Such a manifest is not corrupt; a newer Quorate version can read it.
    @Test
    void distinguishesNewerFormatFromCorruption() throws Exception {
        var file = stored.file(stored.snapshot(NOON), "manifest.json");
        Files.delete(file);
        Files.writeString(file, "{\"format\":2}");

        assertThat(stored.catalogue().unreadable())
                .singleElement()
                .extracting(Catalog.Unreadable::reason)
                .isEqualTo(
                        "written by a newer Quorate version (format 2; this version supports up to"
                                + " 1)");
    }

    @Test
    void findsBackupByUniqueIdPrefix() throws Exception {
        var first = stored.snapshot(NOON);
        var second = stored.snapshot(NOON.plusSeconds(60));
        var catalogue = stored.catalogue();

        assertThat(catalogue.find("20260102T1200", NOBODY).manifest()).isEqualTo(first);
        assertThat(catalogue.find(second.id().toString(), NOBODY).manifest()).isEqualTo(second);
        assertThatThrownBy(() -> catalogue.find("2026", NOBODY)).hasMessageContaining("2 backups");
        assertThatThrownBy(() -> catalogue.find("", NOBODY)).isInstanceOf(OperatorException.class);
        assertThatThrownBy(() -> catalogue.find("../x", NOBODY)).hasMessageContaining("not found");
    }

    @Test
    void signsManifestInCanonicalForm() throws Exception {
        var manifest = stored.snapshot(NOON);
        var bytes = Files.readAllBytes(stored.file(manifest, "manifest.json"));
        var text = new String(bytes, StandardCharsets.UTF_8);
        var signature = text.replaceFirst(".*\"signature\":\"([^\"]*)\",.*", "$1");
        var content = text.replaceFirst("\"signature\":\"[^\"]*\",", "");

        assertThat(text).startsWith("{\"auth\":{\"enabled\":").doesNotContain(" \"", "\n");
        assertThat(
                        stored.key
                                .verifyingKey()
                                .verify(
                                        content.getBytes(StandardCharsets.UTF_8),
                                        Base64.getDecoder().decode(signature)))
                .isTrue();
    }
}
