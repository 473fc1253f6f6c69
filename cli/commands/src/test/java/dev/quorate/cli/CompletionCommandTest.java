package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Runs the completion script in real shells.
class CompletionCommandTest {
    @TempDir static Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"bash", "zsh"})
    void scriptHasValidSyntax(String shell) throws IOException, InterruptedException {
        requireInstalled(shell);

        assertThat(run(shell, "-n", script(shell).toString())).isEmpty();
    }

    private static void requireInstalled(String shell) throws IOException, InterruptedException {
        var lookup = new ProcessBuilder("sh", "-c", "command -v " + shell).start();
        assumeTrue(lookup.waitFor() == 0, shell + " is not installed");
    }

    /// Sends Tab and Enter to an interactive zsh, where a stub `quorate` function prints its
    /// arguments.
    @ParameterizedTest
    @CsvSource({
        "'quorate clus', 'cluster'",
        "'quorate cluster stat', 'cluster status'",
        "'quorate cluster status --probe', 'cluster status --probe-timeout'"
    })
    void completesInZsh(String typed, String completed) throws IOException, InterruptedException {
        requireInstalled("zsh");
        var program =
                """
                zmodload zsh/zpty
                zpty shell zsh -f -i
                zpty -w shell "source '$1'; quorate() { print -r \\"typed: \\$*.\\" }; print ready-\\$((1 + 1))"
                zpty -r shell said '*ready-2*'
                zpty -w -n shell "$2"$'\\t\\n'
                zpty -r shell said '*typed: *.*'
                print -r -- "$said"
                """;

        var said =
                run(
                        "env",
                        "ZDOTDIR=" + directory,
                        "timeout",
                        "60",
                        "zsh",
                        "-f",
                        "-c",
                        program,
                        "zsh",
                        script("zsh").toString(),
                        typed);

        assertThat(said).contains("typed: %s.".formatted(completed));
    }

    @ParameterizedTest
    @CsvSource({
        "'quorate clus', cluster",
        "'quorate cluster stat', status",
        "'quorate member quarantine p', purge",
        "'quorate cluster status --probe', --probe-timeout",
        "'quorate cluster status -o js', json",
        "'quorate restore run --no-b', --no-bump",
        "'quorate completion z', zsh"
    })
    void completesInBash(String typed, String completed) throws IOException, InterruptedException {
        assertThat(complete(typed).lines()).contains(completed);
    }

    @Test
    void offersNothingForUnknownPrefix() throws IOException, InterruptedException {
        assertThat(complete("quorate cluster xyz")).isBlank();
    }

    /// Generates the script only once, because that is slower than the tests.
    private static synchronized Path script(String shell) throws IOException {
        var script = directory.resolve("completion." + shell);
        if (!Files.exists(script)) {
            var result = new Shell(directory.resolve("home")).run("completion", shell);
            assertThat(result.exit()).isZero();
            Files.writeString(script, result.out());
        }
        return script;
    }

    private static String complete(String typed) throws IOException, InterruptedException {
        var program =
                """
                source "$1"
                read -r -a COMP_WORDS <<<"$2"
                COMP_CWORD=$((${#COMP_WORDS[@]} - 1)) COMP_LINE=$2 COMP_POINT=${#2}
                "$(complete -p quorate | sed 's/.*-F \\([^ ]*\\).*/\\1/')"
                printf '%s\\n' "${COMPREPLY[@]}"
                """;
        return run("bash", "-c", program, "bash", script("bash").toString(), typed);
    }

    private static String run(String... command) throws IOException, InterruptedException {
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(output).isZero();
        return output;
    }
}
