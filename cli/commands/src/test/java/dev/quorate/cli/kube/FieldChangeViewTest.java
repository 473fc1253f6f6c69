package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kube.ObjectPresenter.FieldChange;

import org.junit.jupiter.api.Test;

import tools.jackson.databind.json.JsonMapper;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

class FieldChangeViewTest {
    private static final JsonMapper JSON = new JsonMapper();

    @Test
    void showsOnlyTheChangedLines() {
        String before = numbered("line", 30);
        String after =
                before.replace("line 3\n", "")
                        .replace("line 22\n", "line 22 \n")
                        .replace("line 28\n", "line 28\nnew\n");

        assertThat(lines(before, after, false))
                .containsExactly(
                        "f, line 3: \"line 3\" -> (none)",
                        "f, line 21: \"line 22\" -> \"line 22 \"",
                        "f, line 28: (none) -> \"new\"");
    }

    @Test
    void showsAMissingLastLineBreak() {
        assertThat(lines(numbered("line", 30), numbered("line", 30).strip(), false))
                .containsExactly("f, line 31: \"\" -> (none)");
    }

    @Test
    void cutsOneLongLineAroundItsDifference() {
        String start = "a".repeat(100);

        assertThat(lines(start + "1", start + "2", false))
                .containsExactly("f: …%1$s1\" -> …%1$s2\"".formatted("a".repeat(20)));
    }

    @Test
    void showsTheChangedItemsOfAListWithoutKeys() {
        String first = "--" + "a".repeat(60);

        assertThat(lines(List.of(first, "-v=1"), List.of(first, "-v=2"), false))
                .containsExactly("f, item 2: \"-v=1\" -> \"-v=2\"");
    }

    @Test
    void limitsTheLinesUnlessTheFormatIsWide() {
        assertThat(lines(numbered("old", 3000), numbered("new", 3000), false))
                .hasSize(11)
                .endsWith("f, line 11: 2990 more changes from here on; -o wide shows all");
        assertThat(lines(numbered("old", 3000), numbered("new", 3000), true)).hasSize(3000);
    }

    private static String numbered(String word, int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(n -> word + " " + n + "\n")
                .collect(Collectors.joining());
    }

    private static List<String> lines(Object before, Object after, boolean wide) {
        return new FieldChangeView(wide)
                .lines(new FieldChange("f", JSON.valueToTree(before), JSON.valueToTree(after)));
    }
}
