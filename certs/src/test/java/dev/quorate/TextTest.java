package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Text as people read it.
class TextTest {
    @Test
    void aLongLineIsBrokenBetweenWords() {
        var line = "  1. " + "word ".repeat(30).strip();

        assertThat(Text.wrapped(line, "     "))
                .containsExactly(
                        "  1. " + "word ".repeat(23).strip(), "     " + "word ".repeat(7).strip());
    }

    @Test
    void aWordThatIsTooLongStaysWhole() {
        var path = "/x".repeat(100);

        assertThat(Text.wrapped("  at %s now".formatted(path), "    "))
                .containsExactly("  at", "    " + path, "    now");
    }
}
