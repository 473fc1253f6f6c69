package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.host.Upload;
import dev.quorate.manager.spec.AdoptedAccess;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests [SshConnection] with a local host.
class LocalConnectionTest {
    @Test
    void runsAScriptWithArgumentsAndAnUpload(@TempDir Path directory) throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
        var source = Files.writeString(directory.resolve("source"), "content");
        var host = AdoptedAccess.host("cp1", "127.0.0.1", Optional.empty());

        var result =
                new SshConnection(host, directory)
                        .run(
                                "read -r _; tar -xf - -C \"$1\"; printf %s \"$2$HOME\"; echo"
                                        + " problem >&2; exit 3",
                                List.of(directory.toString(), "a\n$b"),
                                Upload.of(source, "copy")::writeTo,
                                Duration.ofMinutes(1));

        assertThat(result).isEqualTo(new SshConnection.Result(3, "a\n$b", "problem\n"));
        assertThat(directory.resolve("copy")).hasContent("content");
    }
}
