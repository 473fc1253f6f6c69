package dev.quorate.manager.claim.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.simulation.FixedClaimant;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

class ClaimRecordTest {
    private final ClaimRecord own = FixedClaimant.withClaim(9).current();

    @ParameterizedTest
    @CsvSource({
        "9:8000e0:5:000005, true",
        "9:8000e0:3:000003, true",
        "9:8000e0:2:abcdef, true",
        "8:ffffff:4:000004, true",
        "9:0000ff:5:000005, true",
        "10:000000:3:000003, false",
        "9:a00000:5:000005, false",
        "9:8000e0:6:000006, false",
        "9:8000e0:5:abcdef, false",
        "9:8000e0:3:abcdef, false",
        "8:000000:15:000005, true",
        "8:000000:15:000005:0000ca:eeeeee:old, false",
        "8:000000:15:000005:cacaca:0000ee:old, false",
        "$(exit 1), true",
        "99999999999999999999:000000:5:000005, true"
    })
    void managerAndHostScriptApplyTheSameRule(
            String start, boolean admitted, @TempDir Path directory) throws Exception {
        String recorded = start.endsWith(":old") ? start : start + ":cacaca:eeeeee:";
        Path link = Files.createSymbolicLink(directory.resolve("claim"), Path.of(recorded));
        String script =
                HostScript.of(
                        own.shellVariables()
                                + GuardScript.resource("ssh/claim.sh")
                                + "set -eu; token_link=$1; require_claim; record_claim");

        int exitCode =
                new ProcessBuilder("sh", "-c", script, "sh", link.toString()).start().waitFor();

        assertThat(FencingToken.parse(recorded).map(own::admits).orElse(true)).isEqualTo(admitted);
        assertThat(exitCode).isEqualTo(admitted ? 0 : 3);
        assertThat(Files.readSymbolicLink(link))
                .hasToString(admitted ? own.token().text() : recorded);
    }

    @Test
    void tokenFitsIntoAnInodeWhateverTheHostName() {
        var token =
                new FencingToken(
                        own.claim().next(new Random(1), "a' b:" + "x".repeat(60)),
                        new SettingsVersion(999, "abcdef", "abcdef", "abcdef"));

        assertThat(token.text()).hasSizeLessThan(60).doesNotContain("'");
        assertThat(FencingToken.parse(token.text())).contains(token);
    }

    @Test
    void olderCasOfAPredecessorAreNotLost() {
        ClaimRecord rotated =
                own.withVersion(new SettingsVersion(6, "000006", "0000ca", "eeeeee"), "");

        assertThat(rotated.lacks(token("8:000000:7:abcdef:cacaca:eeeeee:"), SettingsVersion::cas))
                .isFalse();
        assertThat(rotated.lacks(token("8:000000:7:abcdef:ffffff:eeeeee:"), SettingsVersion::cas))
                .isTrue();
        // The same manager has rolled the rotation back.
        assertThat(rotated.lacks(token("9:8000e0:7:abcdef:cacaca:eeeeee:"), SettingsVersion::cas))
                .isTrue();
    }

    private static FencingToken token(String text) {
        return FencingToken.parse(text).orElseThrow();
    }
}
