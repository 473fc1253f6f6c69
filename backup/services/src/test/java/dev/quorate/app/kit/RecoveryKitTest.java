package dev.quorate.app.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class RecoveryKitTest {
    private static final String FINGERPRINT = "SHA256:" + "a".repeat(43);
    private static final String CA =
            "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    private static final StoreAddress STORE =
            S3Options.parse(
                            Optional.of("https://127.0.0.1:9000"),
                            Optional.of("eu-north-1"),
                            true,
                            Optional.of("/etc/my store/ca.pem"))
                    .with(
                            Optional.of("backup"),
                            Optional.of("alias/etcd"),
                            Optional.of("STANDARD_IA"))
                    .withSse(Optional.of("aws:kms"))
                    .address("s3://bucket/site-a");

    private final RecoveryKit.Keys keys = RecoveryKit.Keys.generate();
    private final List<String> lines =
            new RecoveryKit("shop", FINGERPRINT, STORE, CA, keys).lines();

    @TempDir private Path directory;

    private Path file(String content) throws IOException {
        return Files.writeString(directory.resolve("shop.kit"), content);
    }

    @Test
    void keepsEverySettingAndAnAppendedIdentityThroughWindowsLineEnds() throws IOException {
        String appended = AgeIdentities.generate();

        RecoveryKit kit = RecoveryKit.read(file(String.join("\r\n", lines) + "\r\n" + appended));

        assertThat(kit.cluster()).isEqualTo("shop");
        assertThat(kit.fingerprint()).isEqualTo(FINGERPRINT);
        assertThat(kit.store()).isEqualTo(STORE);
        assertThat(kit.storeCa()).contains(CA);
        assertThat(kit.lines()).containsAll(lines).endsWith(appended);
    }

    @Test
    void readsAKitWithAByteOrderMark() throws IOException {
        String text = "\uFEFF" + String.join("\r\n", lines);

        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
            Path file = Files.writeString(directory.resolve("shop.kit"), text, charset);

            assertThat(RecoveryKit.read(file).lines()).isEqualTo(lines);
        }
    }

    @Test
    void hugeFileIsRefusedWithTheLimit() throws IOException {
        Path file = directory.resolve("snapshot.db");
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(1 << 30);
        }

        assertThatThrownBy(() -> RecoveryKit.read(file))
                .isInstanceOf(OperatorException.class)
                .hasMessageContainingAll("snapshot.db", "larger than 4");
        assertThatThrownBy(() -> KitRecord.readCa(STORE.withCaFile(Optional.of(file))))
                .hasMessageContainingAll("snapshot.db", "larger than 4");
        assertThatThrownBy(() -> AgeIdentities.read(file))
                .isInstanceOf(OperatorException.class)
                .hasMessageContainingAll("snapshot.db", "larger than 4");
    }

    @Test
    void onlyThePathStyleOfTheSpecOutdatesAKit() {
        StoreAddress plain = StoreAddress.parse("s3://bucket/site-a");
        StoreAddress withPaths = plain.withPathStyle(true);
        KitRecord without = KitRecord.of(new RecoveryKit("shop", FINGERPRINT, plain, "", keys));
        KitRecord with = KitRecord.of(new RecoveryKit("shop", FINGERPRINT, withPaths, "", keys));

        assertThat(with.reaches(plain, plain)).as("in the writer's profile").isTrue();
        assertThat(without.reaches(withPaths, plain)).as("in the reader's profile").isTrue();
        assertThat(with.reaches(withPaths, withPaths)).isTrue();
        assertThat(without.reaches(withPaths, withPaths)).isFalse();
    }

    @Test
    void backupIdentitiesDoNotOpenTheEscrow() throws IOException {
        RecoveryKit kit = RecoveryKit.read(file(String.join("\n", lines)));

        assertThat(AgeIdentities.read(file(kit.backupIdentities())).recipients().texts())
                .containsExactly(keys.backupRecipient());
    }

    @Test
    void fileThatCannotBeReadIsReportedWithTheCause() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("gone"));
        Map<Path, String> causes =
                Map.of(
                        directory,
                        "it is a directory",
                        file("").resolve("below"),
                        "Not a directory",
                        link,
                        "a link to a missing file",
                        Path.of("/dev/null"),
                        "the pipe is empty",
                        Path.of("/dev/fd/9999"),
                        "the pipe is closed");

        causes.forEach((file, cause) ->
                assertThatThrownBy(() -> RecoveryKit.read(file))
                        .isInstanceOf(OperatorException.class)
                        .hasMessageContainingAll("cannot read the recovery kit " + file, cause));
    }

    @Test
    void damagedKitIsRefusedWithoutRepeatingASecret() throws IOException {
        String text = String.join("\n", lines);
        List<String> damaged =
                List.of(
                        text.substring(0, text.length() - 1),
                        text.replace("# store: ", "store: "),
                        text.replace("kit-format: 1", "kit-format: 2"),
                        text.replace("# fingerprint: " + FINGERPRINT, ""));

        for (String content : damaged) {
            Path file = file(content);
            assertThatThrownBy(() -> RecoveryKit.read(file))
                    .isInstanceOf(OperatorException.class)
                    .hasMessageContaining("shop.kit")
                    .hasMessageNotContaining("AGE-SECRET");
        }
    }

    @Test
    void adviceForAClusterOnTheDefaultStoreBeginsWithAnotherStore() {
        ClusterSpec onDefault = SpecReader.defaults();

        assertThat(RecoveryKits.issue(onDefault).lines().getFirst()).contains("set backup.store");
        assertThat(RecoveryKits.issue(onDefault.withStore(STORE)).lines())
                .singleElement()
                .asString()
                .startsWith("quorate cluster apply");
    }
}
