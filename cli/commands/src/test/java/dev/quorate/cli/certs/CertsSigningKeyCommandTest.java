package dev.quorate.cli.certs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.certs.SigningKey;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests the recovery kit of a daemon without persistent state.
class CertsSigningKeyCommandTest {
    @TempDir Path directory;

    @Test
    void writesAKitForTheKeyAndPrintsItsRecipients() throws IOException {
        String printed = writeKit("key.pem", "backups").expect(0).out();

        RecoveryKit kit = RecoveryKit.read(kit());
        assertThat(kit.fingerprint())
                .isEqualTo(
                        SigningKey.load(directory.resolve("key.pem")).verifyingKey().fingerprint());
        assertThat(kit.identities().recipients().texts()).hasSize(2).allMatch(printed::contains);
        assertThat(printed)
                .contains("encryption: {recipients: [age1", "escrow: {recipients: [age1")
                .doesNotContain("SECRET");
    }

    @Test
    void keepsTheKeyAndTheIdentitiesForAnotherStore() throws IOException {
        String first = writeKit("key.pem", "backups").expect(0).out();
        String key = Files.readString(directory.resolve("key.pem"));

        assertThat(writeKit("key.pem", "moved").expect(0).out()).isEqualTo(first);

        assertThat(directory.resolve("key.pem")).hasContent(key);
        assertThat(RecoveryKit.read(kit()).store())
                .hasToString("file://" + directory.resolve("moved"));
    }

    @Test
    void refusesTheKitOfAnotherKeyBeforeItCreatesOne() throws IOException {
        writeKit("key.pem", "backups").expect(0);
        String before = Files.readString(kit());

        assertThat(writeKit("other.pem", "backups").err())
                .contains("the recovery kit of another cluster");

        assertThat(kit()).hasContent(before);
        assertThat(directory.resolve("other.pem")).doesNotExist();
    }

    @Test
    void refusesAKitWithoutAStore() {
        Path key = directory.resolve("key.pem");

        shell().run(
                        "certs",
                        "signing-key",
                        "--to-file=" + key,
                        "-c",
                        "prod",
                        "--recovery-kit=" + kit())
                .expect(2);

        assertThat(key).doesNotExist();
    }

    private Shell.Result writeKit(String key, String store) throws IOException {
        return shell().run(
                        "certs",
                        "signing-key",
                        "--to-file=" + directory.resolve(key),
                        "-c",
                        "prod",
                        "--store=file://" + Files.createDirectories(directory.resolve(store)),
                        "--recovery-kit=" + kit());
    }

    private Shell shell() {
        return new Shell(directory.resolve("state"));
    }

    private Path kit() {
        return directory.resolve("prod.kit");
    }
}
