package dev.quorate.cli.output;

import java.io.PrintWriter;

/// Prints a table in batches, so that it does not have to fit in memory. Column widths may differ
/// between batches.
public final class RowStream {
    private static final int BATCH_SIZE = 500;

    private final PrintWriter out;
    private final String[] headings;
    private Table table;
    private int buffered;
    private boolean begun;

    public RowStream(PrintWriter out, String... headings) {
        this.out = out;
        this.headings = headings.clone();
        this.table = new Table(headings);
    }

    public void row(String... cells) {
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
        table = new Table(headings);
    }

    /// Prints the buffered rows, or only the headings if the table is empty.
    public void end() {
        if (buffered > 0 || !begun) {
            print();
        }
    }
}
