package dev.quorate.backup.foreign;

import dev.quorate.NoticeListener;
import dev.quorate.Text;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Collects the parts of an archive or a folder that have data but are not the snapshot, and warns
/// of them.
final class IgnoredParts {
    private static final int NAMES_MAX = 5;
    private static final int NAME_LENGTH_MAX = 200;

    private final List<String> names = new ArrayList<>();
    private long count;
    private boolean hasLog;

    void add(String name) {
        if (count++ < NAMES_MAX) {
            names.add(Text.printable(Text.shortened(name, NAME_LENGTH_MAX)));
        }
        hasLog |= name.endsWith(".wal");
    }

    void report(Path input, NoticeListener listener) {
        if (count > 0) {
            String more =
                    count > names.size() ? " and %d more".formatted(count - names.size()) : "";
            listener.warning(
                    "only the snapshot in %s is used; ignored: %s%s"
                            .formatted(input, String.join(", ", names), more));
        }
    }

    boolean hasLog() {
        return hasLog;
    }
}
