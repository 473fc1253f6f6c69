package dev.quorate.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;

class RowStreamTest {
    private static final String LARGE = "k".repeat(1_400_000);

    private final StringWriter text = new StringWriter();
    private final RowStream rows = new RowStream(new PrintWriter(text), "KEY", "VALUE");

    @Test
    void holdsAtMostOneLargeRow() {
        for (int i = 0; i < 3; i++) {
            rows.row(LARGE, "v");
        }

        assertThat(text.toString().lines().count()).as("the heading and two rows").isEqualTo(3);
    }

    @Test
    void doesNotPadOtherRowsToALargeOne() {
        rows.row("before", "v");
        rows.row(LARGE, "v");
        rows.row("after", "v");
        rows.end();

        assertThat(text.toString().lines().map(line -> line.length() > 100))
                .containsExactly(false, false, true, false);
    }
}
