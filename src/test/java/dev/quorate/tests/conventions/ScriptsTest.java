package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests the scripts that set up and judge a test run.
@Tag("convention")
class ScriptsTest {
    /// Functions take the place of `id` and `apt-get`, so nothing is installed.
    private static final String INSTALL =
            """
            id() { echo 0; }
            apt-get() { echo "APT $*"; }
            . cli/bin/install-package.sh
            install_package zsh
            """;

    @TempDir Path directory;

    private record Result(int exit, String output) {}

    private static Result run(String input, String... command)
            throws IOException, InterruptedException {
        var process =
                new ProcessBuilder(command)
                        .directory(Repository.current().root().toFile())
                        .redirectErrorStream(true)
                        .start();
        try (var keyboard = process.getOutputStream()) {
            keyboard.write(input.getBytes(UTF_8));
        }
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), output);
    }

    @Test
    void announcesAPackageAndInstallsItWithoutATerminal() throws Exception {
        assertThat(run("", "bash", "-c", INSTALL).output())
                .containsSubsequence("running \"apt-get install zsh\"", "APT", "zsh");
    }

    @ParameterizedTest
    @CsvSource({"y, true", "n, false", "'', false"})
    void asksOnATerminal(String answer, boolean installs) throws Exception {
        var script = Files.writeString(directory.resolve("install"), INSTALL);

        var result = run(answer + "\n", "script", "-qec", "bash " + script, "/dev/null");

        assertThat(result.output()).contains("Run \"apt-get install zsh\"? [y/N]");
        assertThat(result.output().contains("APT")).isEqualTo(installs);
        assertThat(result.exit() == 0).isEqualTo(installs);
    }

    @Test
    void reportsOnlySkipsThatNameNoMissingPrerequisite() throws Exception {
        var reports = Files.createDirectories(directory.resolve("target/failsafe-reports"));
        Files.writeString(
                reports.resolve("TEST-a.BIT.xml"),
                """
                <testcase name="records" classname="a.BIT" time="0.0">
                  <skipped message="System property [model.record] does not exist"/>
                </testcase>
                """);
        assertThat(run("", "src/test/unexpected-skips", directory.toString()))
                .isEqualTo(new Result(0, ""));

        Files.writeString(
                reports.resolve("TEST-a.CIT.xml"),
                """
                <testcase name="works" classname="a.CIT" time="0.0">
                  <skipped type="Aborted"><![CDATA[Aborted: Assumption failed: too slow today
                </testcase>
                """);
        assertThat(run("", "src/test/unexpected-skips", directory.toString()))
                .isEqualTo(new Result(1, "a.CIT#works: too slow today\n"));
    }

    @Test
    void onlyAJobWithoutTheSourcesGetsTheSigningKey() {
        var workflow =
                Repository.read(
                        Repository.current().root().resolve(".github/workflows/release.yml"));

        assertThat(workflow.split("(?m)^  (?=\\w+:$)"))
                .filteredOn(job ->
                        job.contains("secrets.")
                                || job.contains("environment:")
                                || job.contains(": write"))
                .singleElement()
                .asString()
                .contains("--detach-sign")
                .doesNotContain("actions/checkout", "setup-java", "cli/dist/src");
    }
}
