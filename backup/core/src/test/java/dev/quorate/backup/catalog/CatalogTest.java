package dev.quorate.backup.catalog;

import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.certs.SigningKey;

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

/// Tests how a manifest determines whether a backup is selectable, only listed, or unreadable.
class CatalogTest {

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
    void latestNamesTheNewestBackupAndNeverAnOlderOrAnUntrustedOne() throws Exception {
        assertThatThrownBy(() -> stored.catalog().find("latest")).hasMessageContaining("not found");

        stored.snapshot(NOON);
        var newest = stored.snapshot(NOON.plusSeconds(60));
        assertThat(stored.catalog().find("latest").id()).isEqualTo(newest.id());
        assertThat(stored.backups.catalog().find("latest").id()).isEqualTo(newest.id());

        var forged = stored.snapshot(NOON.plusSeconds(120), SigningKey.create());
        assertThatThrownBy(() -> stored.catalog().find("latest"))
                .hasMessageContaining("cannot use 'latest': the newest backup, " + forged.id());
    }

    @Test
    void trustsOnlyTheBackupsOfTheKeyThatItWasReadWith() throws Exception {
        var other = SigningKey.create();
        var own = stored.snapshot(NOON);
        var foreign = stored.snapshot(NOON.plusSeconds(60), other);

        Catalog catalog = stored.backups.trusting(stored.key.verifyingKey()).catalog();

        assertThat(catalog.backups()).extracting(Backup::trusted).containsExactly(true, false);
        assertThat(catalog.latest()).map(Backup::manifest).contains(own);
        Catalog ofOther = catalog.markedFor(other.verifyingKey());
        assertThat(ofOther.backups()).extracting(Backup::trusted).containsExactly(false, true);
        assertThat(ofOther.latest()).map(Backup::manifest).contains(foreign);
    }

    @Test
    void trustsNoBackupWithoutAKey() throws Exception {
        stored.snapshot(NOON);

        Catalog catalog = stored.backups.catalog();

        assertThat(catalog.backups()).extracting(Backup::trusted).containsExactly(false);
        assertThat(catalog.latest()).isEmpty();
    }

    @Test
    void dataWithoutManifestIsOrphan() throws Exception {
        var manifest = stored.snapshot(NOON);
        Files.delete(stored.file(manifest, "manifest.json"));

        var catalog = stored.catalog();

        assertThat(catalog.backups()).isEmpty();
        assertThat(catalog.orphans()).hasSize(1);
    }

    @Test
    void manifestUnderWrongNameIsUnreadable() throws Exception {
        var manifest = stored.snapshot(NOON);
        var moved =
                Objects.requireNonNull(stored.file(manifest, "manifest.json").getParent())
                        .resolveSibling("%020d-20260102T130000.000Z".formatted(9999));
        Files.createDirectory(moved);
        Files.copy(stored.file(manifest, "manifest.json"), moved.resolve("manifest.json"));

        var catalog = stored.catalog();

        assertThat(catalog.backups()).hasSize(1);
        assertThat(catalog.unreadable())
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

        var listed = stored.catalog().backups().getFirst();

        assertThat(listed.signatureStatus()).isInstanceOf(SignatureStatus.Invalid.class);
        assertThat(listed.selectable()).isFalse();
        assertThat(stored.catalog().latest()).isEmpty();
    }

    @Test
    void listsButDoesNotSelectUnsignedManifest() throws Exception {
        var manifest = stored.snapshot(NOON);
        var file = stored.file(manifest, "manifest.json");
        var text = Files.readString(file);
        Files.delete(file);
        Files.writeString(file, text.replaceFirst("\"signature\":\"[^\"]*\",", ""));

        var listed = stored.catalog().backups().getFirst();

        assertThat(listed.signatureStatus()).isEqualTo(new SignatureStatus.Unsigned());
        assertThat(listed.selectable()).isFalse();
    }

    @Test
    void listsButDoesNotSelectBackupSignedByAnotherKey() throws Exception {
        var own = stored.snapshot(NOON);
        GoldenBackup.publish(
                stored.store,
                GoldenBackup.unpack("3.7.3-history", root),
                NOON.plusSeconds(3600),
                SigningKey.create());

        var catalog = stored.catalog();

        assertThat(catalog.backups()).hasSize(2);
        for (var newest : List.of(catalog.latest(), catalog.newest())) {
            assertThat(newest).get().extracting(Backup::manifest).isEqualTo(own);
        }
        var others = catalog.without(catalog.backups().getFirst());
        assertThat(others.newest()).isPresent();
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

        var catalog = stored.catalog();

        assertThat(catalog.backups()).extracting(Backup::manifest).containsExactly(good);
        assertThat(catalog.unreadable()).hasSize(1);
    }

    /// Such a manifest is not corrupt; a newer Quorate version can read it.
    @Test
    void distinguishesNewerFormatFromCorruption() throws Exception {
        var file = stored.file(stored.snapshot(NOON), "manifest.json");
        Files.delete(file);
        Files.writeString(file, "{\"format\":2}");

        assertThat(stored.catalog().unreadable())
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
        var catalog = stored.catalog();

        assertThat(catalog.find("20260102T1200").manifest()).isEqualTo(first);
        assertThat(catalog.find(second.id().toString()).manifest()).isEqualTo(second);
        assertThatThrownBy(() -> catalog.find("2026")).hasMessageContaining("2 backups");
        assertThatThrownBy(() -> catalog.find("")).isInstanceOf(OperatorException.class);
        assertThatThrownBy(() -> catalog.find("../x")).hasMessageContaining("not found");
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
