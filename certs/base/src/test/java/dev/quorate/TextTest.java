package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;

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

    @Test
    void eventInTheFutureIsNotShownAsRecent() {
        assertThat(Text.ago(Duration.ofMinutes(41))).isEqualTo("41m ago");
        assertThat(Text.ago(Duration.ofSeconds(-2))).isEqualTo("0s ago");
        assertThat(Text.ago(Duration.ofHours(-2))).isEqualTo("2h in the future");
        assertThat(Text.ageOfEvent(Duration.ofMinutes(41))).isEqualTo("41m");
    }
}
