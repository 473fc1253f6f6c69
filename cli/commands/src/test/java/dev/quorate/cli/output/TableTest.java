package dev.quorate.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;

import org.junit.jupiter.api.Test;

import java.util.List;

class TableTest {
    private static final String ID = "i".repeat(40);
    private static final String LONG = "why ".repeat(50).strip();

    private static List<String> lines(Format format, String id, String note, String reason) {
        var table = new Table("ID", "NOTE", "REASON").fitting(format, "NOTE", "REASON");
        table.row(id, note, reason);
        return table.lines();
    }

    @Test
    void truncatesWidestColumnAndKeepsIds() {
        assertThat(lines(Format.TABLE, ID, "short", LONG).getLast())
                .hasSize(Text.COLUMNS_MAX)
                .startsWith(ID + "  short  why why ")
                .endsWith("…");
    }

    @Test
    void truncatesTwoLongColumnsEqually() {
        assertThat(lines(Format.TABLE, ID, LONG, LONG).getLast().split(" {2}"))
                .hasSize(3)
                .allSatisfy(cell -> assertThat(cell).hasSizeBetween(38, 40));
    }

    @Test
    void wideFormatTruncatesNothing() {
        assertThat(lines(Format.WIDE, ID, LONG, LONG).getLast()).contains(LONG + "  " + LONG);
    }

    @Test
    void keepsMinimumWidthWhenOtherColumnsOverflow() {
        assertThat(lines(Format.TABLE, ID.repeat(4), LONG, "short").getLast())
                .isEqualTo(ID.repeat(4) + "  why why w…  short");
    }
}
