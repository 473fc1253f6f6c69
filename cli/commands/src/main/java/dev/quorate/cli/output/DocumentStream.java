package dev.quorate.cli.output;

import java.io.PrintWriter;
import java.util.function.UnaryOperator;

/// Prints a JSON or YAML list one item at a time, so that it does not have to fit in memory. Prints
/// nothing until the first item or the end.
public final class DocumentStream {
    private final PrintWriter out;
    private final Format format;
    private final UnaryOperator<Object> completion;
    private long items;

    /// @param completion may add fields to those after the items
    public DocumentStream(PrintWriter out, Format format, UnaryOperator<Object> completion) {
        if (!format.document()) {
            throw new IllegalArgumentException(format + " is not JSON or YAML");
        }
        this.out = out;
        this.format = format;
        this.completion = completion;
    }

    public void item(Object item) {
        if (format == Format.YAML) {
            out.println(items == 0 ? "items:" : "");
            out.print("- " + Documents.yaml(item).replace("\n", "\n  "));
        } else {
            out.println(items == 0 ? "{\"items\": [" : ",");
            out.print(Documents.line(item));
        }
        items++;
    }

    /// Returns whether any output has been printed.
    public boolean started() {
        return items > 0;
    }

    /// Ends the document.
    ///
    /// @param last a record whose fields are printed after the items
    public void end(Object last) {
        var more = completion.apply(last);
        var fields = Documents.line(more);
        var none = fields.equals("{}");
        if (format == Format.YAML) {
            out.println(items == 0 ? "items: []" : "");
            if (!none) {
                out.println(Documents.yaml(more));
            }
        } else {
            out.print(items == 0 ? "{\"items\": [" : System.lineSeparator());
            out.println(none ? "]}" : "], " + fields.substring(1));
        }
        out.flush();
    }
}
