package dev.quorate.cli.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

class QuarantinePurgeTest {
    @TempDir Path directory;

    private Shell shell;
    private String host = "";
    private Path quarantined = Path.of("");

    @BeforeEach
    void quarantineData() throws IOException {
        shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            var at = cluster.spec().hosts().getFirst();
            Files.createDirectories(at.localDataDir().resolve("member/wal"));
            host = at.name();
            quarantined = Path.of(cluster.hosts().quarantine(at, "removed").orElseThrow().text());
        }
    }

    private Shell.Result purge(Shell by, String confirmation) {
        var command =
                "member quarantine purge %s %s -c dev ".formatted(host, quarantined.getFileName());
        return by.run((command + confirmation).split(" "));
    }

    @Test
    void purgeOfRecentDataRequiresTheClusterName() {
        var refused = purge(shell, "--yes");
        assertThat(refused.exit()).isEqualTo(7);
        assertThat(refused.err()).contains("--confirm dev");
        assertThat(quarantined).exists();

        assertThat(purge(shell, "--confirm dev").exit()).isZero();
        assertThat(quarantined).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--yes", "--confirm dev"})
    void purgeAfterADayAcceptsEitherConfirmation(String confirmation) {
        var tomorrow = InstantSource.offset(InstantSource.system(), Duration.ofDays(1));

        assertThat(purge(new Shell(shell.stateRoot(), tomorrow), confirmation).exit()).isZero();
        assertThat(quarantined).doesNotExist();
    }
}
