package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;
import dev.quorate.manager.state.LockManager.Role;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;

/// Tests the warning that is printed before a backup is uploaded.
class BackupNowCommandTest {
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "http://minio.example.com:9000, true",
        "https://minio.example.com:9000, false",
        "http://127.0.0.1:9000, false"
    })
    void warnsAboutUnencryptedUploadToRemoteHost(String endpoint, boolean warns)
            throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var store = "--store s3://backups/dev --s3-region eu-1 --s3-endpoint " + endpoint;
        try (var cluster = shell.environment().services().clusters().registry().open("dev");
                // Holding the lock prevents the upload.
                var _ = cluster.lock(Role.BACKUP, "backup now", "alice")) {
            var run = shell.run(("backup now -c dev " + store).split(" "));

            assertThat(run.exit()).as(run.err()).isEqualTo(9);
            assertThat(run.err().contains("unencrypted over HTTP")).isEqualTo(warns);
        }
    }
}
