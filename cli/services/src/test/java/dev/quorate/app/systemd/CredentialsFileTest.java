package dev.quorate.app.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.StoreSettings.SavedVariables;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

class CredentialsFileTest {
    private static final Path FILE = Path.of("/store.env");

    private static String with(String existing, String name, String value) {
        return CredentialsFile.with(FILE, existing, Map.of(name, value));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "A = one\nB = two",
                "A=one\r\nB=two\r\n",
                "\uFEFF# keys\n\tA='one'\n; B=three\nB=\"two\"  \n",
                "A=o\\\nne\nB=\"t\\\nwo\"\n"
            })
    void readsWhatSystemdReads(String text) {
        SavedVariables saved = CredentialsFile.parse(FILE, text);

        assertThat(saved.values()).isEqualTo(Map.of("A", "one", "B", "two"));
        assertThat(saved.flaw()).isEmpty();
    }

    @Test
    void readsAnAmbiguousBackslashAsCurrentSystemdDoes() {
        SavedVariables saved = CredentialsFile.parse(FILE, "A=plain\n B='a\\b'\nC=\"\"");

        assertThat(saved.values()).isEqualTo(Map.of("A", "plain", "B", "a\\b", "C", ""));
        assertThat(saved.flaw().orElseThrow()).startsWith("line 2 of /store.env has a backslash");
    }

    static List<Arguments> ignoredLines() {
        return List.of(
                arguments(
                        "\uFEFFA=hunter2\nB=two", "line 1 of /store.env starts with a byte order"),
                arguments("B=two\r\nexport A=hunter2", "line 2 of /store.env starts with \"export"),
                arguments("B=two\n\nA: hunter2", "line 3 of /store.env is not of the form"),
                arguments("B=two\nA=\"hunter2\nC=c", "line 2 of /store.env has a quote"));
    }

    @ParameterizedTest
    @MethodSource("ignoredLines")
    void namesALineThatTheDaemonDoesNotGet(String text, String flaw) {
        SavedVariables saved = CredentialsFile.parse(FILE, text);

        assertThat(saved.values()).isEqualTo(Map.of("B", "two"));
        assertThat(saved.flaw().orElseThrow()).startsWith(flaw).doesNotContain("hunter2");
    }

    @Test
    void ignoresTheWholeFileIfAValueIsNotUtf8(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("env"), "# é\nA=a\nB=é\n", ISO_8859_1);

        SavedVariables saved = CredentialsFile.read(file);

        assertThat(saved.values()).isEmpty();
        assertThat(saved.flaw()).contains("systemd ignores " + file + ": line 3 is not UTF-8");
    }

    @Test
    void shellReadsCredentialsUnchanged() throws Exception {
        String secret = "a\\b\"c$d`e' f";
        String file = with("", "AWS_SECRET_ACCESS_KEY", secret);

        Process shell =
                new ProcessBuilder("sh", "-c", file + "printf %s \"$AWS_SECRET_ACCESS_KEY\"")
                        .start();

        assertThat(shell.getInputStream()).asString(UTF_8).isEqualTo(secret);
    }

    @Test
    void newAccessKeyReplacesTheOldKeyAndItsTokenButKeepsOtherLines() {
        String existing = "AWS_ACCESS_KEY_ID = old\nAWS_SESSION_TOKEN=o\\\nld\nAWS_REGION=eu\n";

        assertThat(with(existing, "AWS_ACCESS_KEY_ID", "new"))
                .isEqualTo("AWS_REGION=eu\nAWS_ACCESS_KEY_ID=\"new\"\n");
        assertThat(with("https_proxy=old", "HTTPS_PROXY", "new"))
                .isEqualTo("HTTPS_PROXY=\"new\"\n");
        assertThat(with(existing, "AWS_CA_BUNDLE", "/ca")).startsWith(existing);
        assertThatThrownBy(() -> with(existing, "AWS_PROFILE", "p"))
                .hasMessageContaining("saved access key would take precedence over AWS_PROFILE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"# A=old\n\nexport B=b", "B='one\nA=two'\n", "B=b\\", "# note\\\n"})
    void rewritingKeepsEveryOtherLine(String existing) {
        String text = with(existing, "A", "new");

        assertThat(text).startsWith(existing);
        assertThat(CredentialsFile.parse(FILE, text).values())
                .containsEntry("A", "new")
                .containsAllEntriesOf(CredentialsFile.parse(FILE, existing).values());
    }

    @Test
    void refusesToAddToAnOpenQuote() {
        assertThatThrownBy(() -> with("A=a\nB='b\n", "A", "new"))
                .hasMessageContaining("line 2 of /store.env has a quote that is not closed");
    }

    @Test
    void refusesALineBreakWithoutPrintingTheSecret() {
        assertThatThrownBy(() -> with("", "AWS_SECRET_ACCESS_KEY", "hunter2\nX=1"))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("AWS_SECRET_ACCESS_KEY")
                .hasMessageNotContaining("hunter2");
    }
}
