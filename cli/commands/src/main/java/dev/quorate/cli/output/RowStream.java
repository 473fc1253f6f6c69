package dev.quorate.cli.output;

import java.io.PrintWriter;

/// Prints a table in batches, so that it does not have to fit in memory. Column widths may differ
/// between batches.
public final class RowStream {
    private static final int BATCH_SIZE = 500;

    /// Limits the text of a batch, in which every row may be padded to the length of the longest.
    private static final int BATCH_LENGTH_MAX = 1 << 20;

    private final PrintWriter out;
    private final String[] headings;
    private Table table;
    private int buffered;
    private long longest;
    private boolean begun;

    public RowStream(PrintWriter out, String... headings) {
        this.out = out;
        this.headings = headings.clone();
        this.table = new Table(headings);
    }

    public void row(String... cells) {
        long length = 0;
        for (String cell : cells) {
            length += cell.length();
        }
        if (buffered > 0 && (buffered + 1) * Math.max(longest, length) > BATCH_LENGTH_MAX) {
            print();
        }
        longest = Math.max(longest, length);
        table.row(cells);
        buffered++;
        if (buffered == BATCH_SIZE) {
            print();
        }
    }

    private void print() {
        table.lines().stream().skip(begun ? 1 : 0).forEach(out::println);
        out.flush();
        begun = true;
        buffered = 0;
        longest = 0;
        table = new Table(headings);
    }

    /// Prints the buffered rows, or only the headings if the table is empty.
    public void end() {
        if (buffered > 0 || !begun) {
            print();
        }
    }
}
