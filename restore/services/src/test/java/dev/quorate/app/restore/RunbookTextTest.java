package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.MarkdownText;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunbookTextTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "etcd_1.example; etcd_1.example",
                "m<b>1</b>![x](y); ` m<b>1</b>![x](y) `",
                "_a_|b; ` _a_\\|b `",
                "a`<i>``; ``` a`<i>`` ```"
            })
    void showsANameAsText(String name, String markdown) {
        assertThat(MarkdownText.cell(name)).isEqualTo(markdown);
    }
}
