package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.regex.Pattern;

/// Tests that an operation that times out stops at a safe step and can be resumed by ID.
class ResumedOperationIT {
    @TempDir private Path directory;

    private InProcessCli quorate;

    @BeforeEach
    void stateRoot() {
        quorate = new InProcessCli(directory.resolve("home"));
    }

    @AfterEach
    void destroy() {
        quorate.succeed("cluster", "destroy", "dev", "--confirm", "dev");
    }

    @Test
    void resumesTimedOutOperation() {
        var stopped =
                quorate.run(
                        "cluster",
                        "create",
                        "dev",
                        "--local",
                        "1",
                        "--etcd-version",
                        "3.6.18",
                        "--timeout",
                        "1ms");
        stopped.expect(14);
        var id = id(stopped.err());

        assertThat(quorate.succeed("ops", "list").out())
                .contains(id, "cluster create dev", "INTERRUPTED");
        assertThat(quorate.succeed("ops", "show", id).out()).contains("cluster create dev by ");

        quorate.succeed("ops", "resume", id, "--yes");

        assertThat(quorate.succeed("cluster", "status", "-c", "dev").out()).contains("HEALTHY");
        assertThat(quorate.succeed("ops", "list").out()).contains(id, "CLOSED");
        assertThat(quorate.succeed("ops", "show", id, "-o", "json").out())
                .contains("all hosts were empty", "\"state\" : \"closed\"");
        assertThat(quorate.run("ops", "resume", id, "--yes").expect(6).err())
                .contains("already finished (1/1 members healthy)");
    }

    private static String id(String words) {
        var found = Pattern.compile("quorate ops resume (\\S+)").matcher(words);
        assertThat(found.find()).as(words).isTrue();
        return found.group(1);
    }
}
