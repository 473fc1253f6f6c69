package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.codec.SshFormat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

class SshConnectionTest {
    @Test
    void offersNoOtherKeyWhileTheChosenOneIsMissing(@TempDir Path directory) throws Exception {
        var target = SshFormat.parse("ops@127.0.0.1", Optional.of(directory.resolve("key")));
        var connection =
                new SshConnection(
                        AdoptedAccess.host("h1", "127.0.0.1", Optional.of(target)), directory);

        assertThat(connection.sshOptions()).contains("PubkeyAuthentication=no");

        Files.createFile(directory.resolve("key.pub"));
        assertThat(connection.sshOptions()).doesNotContain("PubkeyAuthentication=no");
    }
}
