package dev.quorate.cli.kube;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.kube.ChangeReport;
import dev.quorate.app.kube.ReportItems;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.DocumentStream;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.RowStream;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.function.Consumer;

/// Prints the items of a report as they arrive, as text or as one JSON or YAML document.
final class ReportPrinter<T> implements ReportItems<T> {
    private final Terminal terminal;
    private final Consumer<T> text;
    private final @Nullable DocumentStream document;
    private long items;

    /// Produces the items, and returns the fields that follow them.
    @FunctionalInterface
    interface Report<T, R> {
        R produce(ReportItems<T> items) throws IOException, InterruptedException;
    }

    ReportPrinter(Terminal terminal, Format format, Consumer<T> text) {
        this.terminal = terminal;
        this.text = text;
        this.document = format.document() ? terminal.items(format) : null;
    }

    <R> R print(Report<T, R> report) throws IOException, InterruptedException {
        R rest;
        try {
            rest = report.produce(this);
        } catch (OperatorException | IOException failed) {
            // The document stays open, so that no script takes it for the whole answer.
            if (document != null && document.started()) {
                throw new AfterOutputException(failed);
            }
            throw failed;
        }
        if (document != null) {
            document.end(rest);
        }
        return rest;
    }

    @Override
    public void add(T item) {
        if (document == null) {
            text.accept(item);
        } else {
            document.item(item);
        }
        terminal.checkOutputOpen(++items);
    }

    /// Ends the text with the remaining rows of its table, or with a sentence if it has none.
    void endTable(RowStream rows, String whenEmpty) {
        if (document == null && items > 0) {
            rows.end();
        }
        endText(whenEmpty);
    }

    /// Prints a sentence if the text has no items.
    void endText(String whenEmpty) {
        if (document == null && items == 0) {
            terminal.data(whenEmpty);
        }
    }

    /// Says how many changes the text leaves out.
    void printLeftOut(ChangeReport report) {
        if (document == null && report.controllerChanges() > 0) {
            terminal.data(
                    "Left out %s that controllers make. Add --all-fields to show them."
                            .formatted(Text.count(report.controllerChanges(), "change")));
        }
    }
}
