package dev.quorate.restore.adopted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

class UnitVariablesTest {
    private final UnitVariables variables = new UnitVariables();

    /// systemd gives a service these values.
    static List<Arguments> files() {
        return List.of(
                arguments("A=\"--name \\\"a\\\" --data-dir /x\"", "--name \"a\" --data-dir /x"),
                arguments("A=/a\\ b  ", "/a b"),
                arguments("A=\"a\" 'b' c \"d\"", "abc \"d\""),
                arguments("A=\"/x\" # note", "/x# note"),
                arguments("A=a,\\\nb", "a,b"),
                arguments("A = a\\ \r\nB=b", "a "),
                arguments("A=a\\\r\nb", "a"),
                arguments("B=b\rA=a\r", "a"),
                arguments("A='one\n# two\nA=three'", "one\n# two\nA=three"),
                arguments("B=it's\nA=x\nC=it's", "x"),
                arguments("A=x\n; A=y\nexport A=z\n", "x"));
    }

    @ParameterizedTest
    @MethodSource("files")
    void readsAnEnvironmentFileAsSystemdDoes(String file, String value) {
        variables.readFile(file);

        assertThat(variables.get("A")).contains(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"A='/secret\\b'", "A=\"/secret\\b\"", "# B=old,\\\nA=/secret"})
    void valueOnWhichVersionsDisagreeIsUnknownOnlyWhereItIsUsed(String file) {
        variables.readFile("A=earlier\n" + file + "\nETCD_NAME=a");

        assertThat(variables.ofEtcd()).isEqualTo(Map.of("ETCD_NAME", "a"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> variables.expand(List.of("--data-dir=${A}")))
                .withMessageContainingAll("uses the variable A", "backslash")
                .withMessageNotContaining("secret");
    }

    @Test
    void refusesAnUnknownVariableOfEtcdUntilALaterFileSetsIt() {
        variables.readFile("ETCD_DATA_DIR='/a\\b'");
        assertThatIllegalArgumentException().isThrownBy(variables::ofEtcd);

        variables.readFile("ETCD_DATA_DIR=/a");
        assertThat(variables.ofEtcd()).containsEntry("ETCD_DATA_DIR", "/a");
    }

    @Test
    void refusesAQuoteThatIsNotClosed() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> variables.readFile("A=\"x\nETCD_DATA_DIR=/a\n"))
                .withMessageContaining("not closed");
    }

    @Test
    void readsALongValue() {
        String value = "a=http://a:2380,".repeat(10_000);

        variables.readFile("A=\"%1$s\"\nB=%1$s".formatted(value));

        assertThat(variables.expand(List.of("$A", "${B}"))).containsExactly(value, value);
    }

    @Test
    void expandsVariablesWithinTheWordsOfAShellCommand() {
        variables.assign("BASE=/srv");

        assertThat(variables.expandShellCommand("--data-dir=\"$BASE/a\" $$BASE '$BASE'"))
                .containsExactly("--data-dir=/srv/a", "/srv", "$BASE");
    }
}
