package dev.quorate.app.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// Tests the quoting and merging of the files that `daemon install` writes.
class UnitFilesTest {
    @Test
    void unitEscapesSpecifiersAndVariables() {
        var unit =
                UnitFiles.unit(
                        "ops",
                        Map.of("QUORATE_HOME", "/a b/5%"),
                        List.of("/bin/quorate", "/$x\"y"));

        assertThat(UnitFiles.environment(unit.lines().toList()))
                .isEqualTo(Map.of("QUORATE_HOME", "/a b/5%"));
        assertThat(unit.lines())
                .contains(
                        "User=ops",
                        "Environment=\"QUORATE_HOME=/a b/5%%\"",
                        "ExecStart=/bin/quorate \"/$$x\\\"y\"");
    }

    @Test
    void shellReadsCredentialsUnchanged() throws Exception {
        var secret = "a\\b\"c$d`e' f";
        var file = UnitFiles.credentials(List.of(), Map.of("AWS_SECRET_ACCESS_KEY", secret));

        var shell =
                new ProcessBuilder("sh", "-c", file + "printf %s \"$AWS_SECRET_ACCESS_KEY\"")
                        .start();

        assertThat(shell.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo(secret);
    }

    @Test
    void newAccessKeyReplacesTheOldKeyAndItsTokenButKeepsOtherLines() {
        var existing =
                List.of("AWS_ACCESS_KEY_ID=old", "AWS_SESSION_TOKEN=old", "AWS_REGION=eu-west-1");

        assertThat(UnitFiles.credentials(existing, Map.of("AWS_ACCESS_KEY_ID", "new")).lines())
                .containsExactly("AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=\"new\"");
        assertThat(
                        UnitFiles.credentials(
                                        List.of("https_proxy=old"), Map.of("HTTPS_PROXY", "new"))
                                .lines())
                .containsExactly("HTTPS_PROXY=\"new\"");
        assertThat(UnitFiles.credentials(existing, Map.of("AWS_CA_BUNDLE", "/ca")).lines())
                .containsAll(existing);
        assertThatThrownBy(() -> UnitFiles.credentials(existing, Map.of("AWS_PROFILE", "p")))
                .hasMessageContaining("saved access key would take precedence over AWS_PROFILE");
    }

    @Test
    void refusesALineBreakWithoutPrintingTheSecret() {
        assertThatThrownBy(() ->
                        UnitFiles.credentials(
                                List.of(), Map.of("AWS_SECRET_ACCESS_KEY", "hunter2\nX=1")))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("AWS_SECRET_ACCESS_KEY")
                .hasMessageNotContaining("hunter2");
    }
}
