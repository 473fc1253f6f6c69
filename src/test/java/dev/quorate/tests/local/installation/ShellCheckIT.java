package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CondaProgram;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/// Runs ShellCheck on every file that ends in `.sh` or names a shell in its first line.
class ShellCheckIT {
    private static final String FIND_SCRIPTS =
            """
            find . -name .git -prune -o -name target -prune -o -type f -exec awk \
                'FILENAME ~ /[.]sh$/ || /^#!.*[ \\/](ba|da)?sh( |$)/ { print FILENAME } { nextfile }' {} +
            """;

    /// The scripts write `A && B || fail`, and pass commands to other shells in single quotes.
    private static final String IDIOMS = "SC2015,SC2016";

    static List<String> scripts() {
        var scripts =
                Workstation.withoutTools(Guide.ROOT)
                        .succeed(FIND_SCRIPTS)
                        .lines()
                        .sorted()
                        .toList();
        assertThat(scripts)
                .contains("./cli/bin/quorate", "./cli/dist/src/debian/postinst", "./src/test/run")
                .anyMatch(script -> script.endsWith("/ssh/change.sh"));
        return scripts;
    }

    @ParameterizedTest
    @MethodSource("scripts")
    void hasNoFindings(String script) throws Exception {
        var shellcheck = CondaProgram.install("shellcheck", "shellcheck", "0.11.0");
        var command =
                new ArrayList<>(
                        List.of(
                                shellcheck,
                                "--norc",
                                "--external-sources",
                                "--source-path=SCRIPTDIR",
                                "--format=gcc",
                                "--exclude=" + IDIOMS));
        var text = Files.readString(Guide.ROOT.resolve(script));
        if (!text.startsWith("#!") && !text.contains("# shellcheck shell=")) {
            // Hosts run these fragments with their /bin/sh, which is dash or bash.
            command.add("--shell=dash");
        }
        command.add(script);

        var process =
                new ProcessBuilder(command)
                        .directory(Guide.ROOT.toFile())
                        .redirectErrorStream(true)
                        .start();

        assertThat(process.inputReader().readAllLines()).isEmpty();
        assertThat(process.waitFor()).isZero();
    }
}
