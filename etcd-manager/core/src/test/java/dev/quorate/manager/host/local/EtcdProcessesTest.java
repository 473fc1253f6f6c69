package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

class EtcdProcessesTest {
    @TempDir Path scratch;

    @Test
    void killsOnlyEtcdAndToolsThatUseDirectory() throws Exception {
        var place = scratch.resolve("place");
        var data = Files.createDirectories(place.resolve("data"));
        var member = start("etcd", "--data-dir=" + data);
        var tool = start("etcdutl", "snapshot", "restore", "--data-dir", data.toString());
        var elsewhere = start("etcd", "--data-dir=" + scratch.resolve("elsewhere"));
        var reader = start("less", data.resolve("etcd").toString());
        try {
            assertThat(new EtcdProcesses(place).killAll(FakeMember.TIMEOUT)).isTrue();

            for (var ended : List.of(member, tool)) {
                assertThat(ended.waitFor(FakeMember.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
            }
            assertThat(List.of(elsewhere, reader)).allMatch(Process::isAlive);
        } finally {
            List.of(member, tool, elsewhere, reader).forEach(Process::destroyForcibly);
        }
    }

    /// Starts a copy of the shell under the given name. It blocks forever.
    private Process start(String program, String... arguments) throws IOException {
        var binary = scratch.resolve(program);
        if (!Files.exists(binary)) {
            Files.copy(Path.of("/bin/sh").toRealPath(), binary);
        }
        var command = new ArrayList<>(List.of(binary.toString(), "-c", "read x", "sh"));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).start();
    }
}
