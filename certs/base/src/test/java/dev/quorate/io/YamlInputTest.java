package dev.quorate.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

class YamlInputTest {
    private static final List<Consumer<String>> READERS =
            List.of(
                    text -> YamlInput.events(text).forEachRemaining(_ -> {}),
                    YamlInput::onlyDocument,
                    YamlInput::firstDocument,
                    YamlInput::kubeconfig);

    @Test
    void limitsNesting() {
        READERS.forEach(reader -> reader.accept(nested(64, "")));

        assertRefusedByAll(nested(65, ""), "line 1: nested more than 64 levels deep");
        assertRefusedByAll(
                "a:\n " + nested(100_000, ""), "line 2: nested more than 64 levels deep");
    }

    @Test
    void limitsSize() {
        assertRefusedByAll(
                "- a\n".repeat(100_000), "line 100000: contains more than 100000 keys and values");
        assertRefusedByAll("#".repeat(UserText.BYTES_MAX + 1), "the YAML is larger than 4 MiB");
    }

    @Test
    void countsAnAliasAsACopyOfItsValue() {
        String list = "- &a [" + "x,".repeat(10_000) + "]\n";
        String word = "- &a " + "x".repeat(1 << 20) + "\n";

        assertRefusedByAll(
                list + "- &b [*a, *a, *a]\n- [*b, *b, *b]",
                "line 3: contains more than 100000 keys and values");
        assertRefusedByAll(
                word + "- [*a, *a, *a, *a]", "line 2: aliases expand to more than 4 MiB");
        assertRefusedByAll(
                "- &a " + nested(40, "") + "\n- " + nested(40, "*a"),
                "line 2: nested more than 64 levels deep");
        assertRefusedByAll("&a [*a]", "line 1: an alias refers to a value that contains it");
    }

    @Test
    void keepsTheRulesOfEachKindOfFile() {
        var twice = "a: 1\na: 2\n---\n[";

        assertThat(YamlInput.firstDocument(twice)).isEqualTo(Map.of("a", 2));
        assertThat(YamlInput.kubeconfig(twice)).isEqualTo(Map.of("a", 2));
        assertThat(YamlInput.kubeconfig("[&a {b: c}, {<<: *a}]"))
                .isEqualTo(List.of(Map.of("b", "c"), Map.of("b", "c")));
        assertThat(YamlInput.onlyDocument("")).isNull();
        assertThat(YamlInput.firstDocument("# nothing")).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    hunter2: 1\\nhunter2: 2   | line 2: invalid YAML: found duplicate key
                    a: *hunter2               | line 1: invalid YAML: found undefined alias
                    a: !hunter2 b             | line 1: invalid YAML: could not determine a constructor for the tag
                    a: "hunter2\\nb: c\\n     | line 1: invalid YAML: found unexpected end of stream
                    a: b\\nhunter2\\nc: d     | line 2: invalid YAML: could not find expected ':'
                    a: [hunter2               | line 1: invalid YAML: expected ',' or ']'
                    a: @hunter2               | line 1: invalid YAML: found a character that cannot start a value
                    a:\\n\\tb: hunter2        | line 2: invalid YAML: tab in indentation
                    a: b\\nc: hunter\\0332    | line 2: invisible character U+001B
                    a: b\\n---\\nc: hunter2   | line 2: invalid YAML: expected a single document in the stream
                    a: !!int hunter2          | invalid YAML: the cause is unknown
                    """)
    void givesTheLineAndTheCauseWithoutContent(String text, String message) {
        assertThatThrownBy(() -> YamlInput.onlyDocument(text.translateEscapes()))
                .isInstanceOf(InvalidYamlException.class)
                .hasMessage(message)
                .hasNoCause();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "b:_c|3",
                "b:_ c|3",
                "b_: c|2",
                "_ b: c|1",
                "-_b|2",
                "b: ['c',_d]|9",
                "b: c_|5",
                "b: c_ # d|5",
                "b: {c: d_}|9",
                "b: [c_, d]|6"
            })
    void namesANoBreakSpaceWhereYamlNeedsASpace(String line, int column) {
        assertThatThrownBy(() -> YamlInput.kubeconfig("a:\n" + line.replace('_', '\u00A0')))
                .hasMessage("line 2: no-break space (U+00A0) instead of a plain space")
                .isInstanceOfSatisfying(
                        InvalidYamlException.class,
                        error -> assertThat(error.column()).isEqualTo(column));
    }

    @Test
    void keepsANoBreakSpaceInValuesAndComments() {
        String text = "a: b_c #_note:_x\nd: \"e:_f\"".replace('_', '\u00A0');

        assertThat(YamlInput.onlyDocument(text))
                .isEqualTo(Map.of("a", "b\u00A0c", "d", "e:\u00A0f"));
    }

    private static String nested(int depth, String inner) {
        return "[".repeat(depth) + inner + "]".repeat(depth);
    }

    private static void assertRefusedByAll(String text, String message) {
        for (Consumer<String> reader : READERS) {
            assertThatThrownBy(() -> reader.accept(text))
                    .isInstanceOf(InvalidYamlException.class)
                    .hasMessage(message);
        }
    }
}
