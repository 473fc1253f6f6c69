package dev.quorate.backup.store;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// The content of a new snapshot or segment. A cluster's store checks who will be able to read it.
///
/// @param recipients the age recipients; empty for plain text
public record ClusterData(List<String> recipients, ObjectSource content) implements ObjectSource {
    @Override
    public void writeTo(OutputStream out) throws IOException, InterruptedException {
        content.writeTo(out);
    }

    @Override
    public long expectedBytes() {
        return content.expectedBytes();
    }
}
