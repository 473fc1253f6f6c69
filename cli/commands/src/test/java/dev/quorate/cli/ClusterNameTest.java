package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.stream.Stream;

/// Cluster names are restricted, because they become part of paths, arguments and certificates.
class ClusterNameTest {
    @TempDir Path directory;

    static Stream<String> invalidNames() {
        return Stream.of(
                "",
                "a".repeat(64),
                "a".repeat(58),
                "../x",
                "a;touch${IFS}x",
                "$(id)",
                "`id`",
                "a b",
                "a\nb",
                "%n%i",
                "A",
                "\u0430",
                "a\u200fb",
                "m1,m2",
                "m1=http://x",
                "\ud83d\ude00",
                "a.");
    }

    @ParameterizedTest
    @MethodSource("invalidNames")
    void rejectsInvalidNameAndCreatesNothing(String name) {
        var shell = new Shell(directory.resolve("home"));

        var result = shell.run("cluster", "create", name, "--local", "3");

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("error: ", "Nothing was attempted.");
        assertThat(result.err().chars().filter(c -> Character.isISOControl(c) && c != '\n'))
                .isEmpty();
        assertThat(shell.stateRoot()).doesNotExist();
    }

    /// Member names add a numeric suffix to the cluster name.
    @Test
    void limitsLengthToFitMemberNames() {
        var shell = new Shell(directory.resolve("home"));
        var longest = "a".repeat(57);

        var created = shell.run("cluster", "create", longest, "--local", "7", "--dry-run");
        var restored =
                shell.run(("restore run -c dev --latest --local 1 --as a" + longest).split(" "));

        assertThat(created.exit()).as(created.err()).isZero();
        assertThat(restored.exit()).isEqualTo(2);
        assertThat(restored.err()).contains("--as: ", "is longer than 57 characters");
    }

    @Test
    void rejectsNameThatLooksLikeAnOption() {
        var shell = new Shell(directory.resolve("home"));

        assertThat(shell.run("cluster", "create", "-rf", "--local", "3").exit()).isEqualTo(2);
        assertThat(shell.run("cluster", "create", "--local", "3", "--", "-rf").exit()).isEqualTo(2);
        assertThat(shell.stateRoot()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "2", "4", "9", "-1"})
    void rejectsInvalidMemberCount(String members) {
        var shell = new Shell(directory.resolve("home"));

        var result = shell.run("cluster", "create", "dev", "--local", members);

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("1, 3, 5 or 7");
        assertThat(shell.stateRoot().resolve("clusters")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5", "v3.6.14", "latest", "3.99.0", "3.6.14-rc", "3.5.0"})
    void rejectsInvalidEtcdVersion(String version) {
        var shell = new Shell(directory.resolve("home"));

        var result =
                shell.run("cluster", "create", "dev", "--local", "3", "--etcd-version", version);

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("--etcd-version: ");
        assertThat(shell.stateRoot().resolve("clusters")).doesNotExist();
    }
}
