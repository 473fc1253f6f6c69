package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.cluster.StatusScreen.Rank;

import org.junit.jupiter.api.Test;

import java.util.List;

class StatusScreenTest {
    @Test
    void removesUnknownRowsAndShortensKeys() {
        var screen = new StatusScreen();
        screen.add(Rank.BACKGROUND, "Bucket", "unknown");
        screen.add(
                Rank.BACKGROUND,
                "Latency",
                "disk sync unknown, commit unknown, peer round trip unknown");
        screen.add(Rank.CONTEXT, "Warning", "unknown key age1" + "q".repeat(58));

        screen.removeUnknown();

        assertThat(screen.complete())
                .containsExactly("Warning    unknown key age1qqqqqqqq…qqqqqqqq");
    }

    @Test
    void leavesOutTheLeastImportantLinesAndSaysSo() {
        var screen = new StatusScreen();
        screen.add(Rank.ESSENTIAL, "Status", "CRITICAL");
        screen.add(Rank.NOTE, "Database", "1 GiB");
        screen.addBrief(Rank.CAUSE, "Also", "long ".repeat(30));
        screen.addBrief(Rank.CAUSE, "Also", "milder");

        List<String> rows = screen.fitted(3);

        assertThat(rows)
                .hasSize(3)
                .startsWith("Status     CRITICAL")
                .endsWith(
                        "More       add -o wide for the full text and the steps for each fault (2"
                                + " more lines)");
        assertThat(rows.get(1)).hasSize(100).endsWith("…");
        assertThat(screen.complete()).hasSize(5);
    }
}
