package dev.quorate.manager.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyStep;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

class MachineTest {
    @ParameterizedTest
    @CsvSource({
        "Linux, amd64, linux-amd64",
        "Linux, aarch64, linux-arm64",
        "Linux, x86_64, linux-amd64",
        "Linux, ppc64le, linux-ppc64le",
        "Mac OS X, aarch64, darwin-arm64"
    })
    void usesPlatformNamesOfEtcdReleases(String osName, String osArch, String platform) {
        assertThat(new Machine(Map.of(), osName, osArch, "ops").platform()).hasToString(platform);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    /srv/my state                 | ops     | SERVER_WITHOUT_UNIT | QUORATE_HOME='/srv/my state'
                    /srv/my state                 | root    | SERVER_WITH_UNIT    | QUORATE_HOME='/srv/my state'
                    /var/lib/quorate              | ops     | SERVER_WITHOUT_UNIT | QUORATE_HOME=/var/lib/quorate
                    /var/lib/quorate              | quorate | SERVER_WITH_UNIT    | ""
                    /var/lib/quorate              | root    | SERVER_WITHOUT_UNIT | ""
                    /home/a/.local/state/quorate  | ops     | SERVER_WITHOUT_UNIT | ""
                    /data                         | quorate | CONTAINER           | ""
                    """)
    void namesAStateDirectoryThatAnotherShellWouldNotUse(
            String home, String user, RemedyStep.Place place, String expected) {
        var variables = Map.of("QUORATE_HOME", home, "HOME", "/home/a");
        var machine = new Machine(variables, "Linux", "amd64", user);

        assertThat(String.join(" ", machine.stateVariables(place))).isEqualTo(expected);
    }

    @Test
    void namesASharedStateAndNoOtherVariable() {
        var variables = Map.of("QUORATE_STATE", "etcd://a:2379/q", "AWS_SECRET_ACCESS_KEY", "s");
        var machine = new Machine(variables, "Linux", "amd64", "root");

        assertThat(machine.stateVariables(RemedyStep.Place.SERVER_WITHOUT_UNIT))
                .containsExactly("QUORATE_STATE=etcd://a:2379/q");
    }

    @Test
    void omitsEnvironmentFromToString() {
        var machine = new Machine(Map.of("SOME_KEY", "secret"), "Linux", "amd64", "ops");

        assertThat(machine.toString()).doesNotContain("secret");
    }

    @Test
    void adviceForTheDaemonUsesTheUnitOfThisStateDirectory(@TempDir Path directory)
            throws IOException {
        Path unit = directory.resolve("quorate.service");
        var machine = new Machine(Map.of("QUORATE_HOME", "/srv/my state"), "Linux", "amd64", "ops");
        Remedy advice =
                Remedy.startDaemon()
                        .then(Remedy.restartDaemon("now"))
                        .or(
                                Remedy.configureDaemon(daemon ->
                                        daemon.with("--identity", "FILE").comment("if needed")));

        Files.writeString(unit, "[Service]\nEnvironment=QUORATE_HOME=/var/lib/quorate\n");
        assertThat(RemedyRenderer.at(machine.place(unit)).render(advice).steps())
                .extracting(RemedyStep::text)
                .containsExactly(
                        "quorate daemon install",
                        "restart the daemon now",
                        "quorate daemon run --identity FILE");

        Files.writeString(unit, "[Service]\nEnvironment=\"QUORATE_HOME=/srv/my state\"\n");
        List<RemedyStep> steps = RemedyRenderer.at(machine.place(unit)).render(advice).steps();
        assertThat(steps)
                .extracting(RemedyStep::text)
                .containsExactly(
                        "sudo systemctl start quorate",
                        "sudo systemctl restart quorate",
                        "quorate daemon install --identity FILE");
        assertThat(steps).extracting(RemedyStep::alternative).containsExactly(false, false, true);
    }
}
