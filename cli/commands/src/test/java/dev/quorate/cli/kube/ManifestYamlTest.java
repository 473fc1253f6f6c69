package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import tools.jackson.databind.json.JsonMapper;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.util.IntSummaryStatistics;

class ManifestYamlTest {
    @Test
    void quotesWhatKubectlWouldNotReadAsAString() {
        var json =
                """
                {"kind": "A", "on": "0755", "text": "a\\nb\\n", "break": "\\u2028", "end": "a:",
                 "list": [1, 1.5, true, null, {}, [], {"a": ""}]}
                """;
        var text = new StringWriter();

        ManifestYaml.print(JsonMapper.shared().readTree(json), new PrintWriter(text));

        assertThat(text)
                .hasToString(
                        """
                        kind: A
                        "on": "0755"
                        text: |
                          a
                          b
                        break: "\\L"
                        end: 'a:'
                        list:
                        - 1
                        - 1.5
                        - true
                        - null
                        - {}
                        - []
                        - a: ""
                        """);
    }

    @Test
    void printsADeepAndWideObjectInSmallParts() {
        String json = "{\"a\":".repeat(290) + "[" + "0,".repeat(2000) + "0]" + "}".repeat(290);
        var parts = new IntSummaryStatistics();
        var counter =
                new Writer() {
                    @Override
                    public void write(char[] text, int offset, int length) {
                        parts.accept(length);
                    }

                    @Override
                    public void flush() {}

                    @Override
                    public void close() {}
                };

        ManifestYaml.print(JsonMapper.shared().readTree(json), new PrintWriter(counter));

        assertThat(parts.getSum()).isGreaterThan(1_000_000);
        assertThat(parts.getMax()).isLessThan(1000);
    }
}
