package dev.quorate.cli.output;

import java.io.PrintWriter;

/// Prints a JSON or YAML list one item at a time, so that it does not have to fit in memory. Prints
/// nothing until the first item or the end.
public final class DocumentStream {
    private final PrintWriter out;
    private final Format format;
    private long items;

    public DocumentStream(PrintWriter out, Format format) {
        if (!format.document()) {
            throw new IllegalArgumentException(format + " is not JSON or YAML");
        }
        this.out = out;
        this.format = format;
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
    /// @param more a record whose fields are printed after the items
    public void end(Object more) {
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
