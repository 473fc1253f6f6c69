package dev.quorate.cli.backup;

import dev.quorate.KeyText;
import dev.quorate.Text;
import dev.quorate.app.backup.HistoryEntry;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart.Missing;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.DocumentStream;
import dev.quorate.cli.output.Documents;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.RowStream;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Prints key history entries as they are read.
public abstract sealed class KeyEventView implements HistoryVisitor {
    private static final int VALUE_SHOWN_MAX = 120;

    private final Terminal terminal;
    private long changes;
    private long gaps;

    private KeyEventView(Terminal terminal) {
        this.terminal = terminal;
    }

    public static KeyEventView of(Terminal terminal, Format format, boolean lines, boolean values) {
        if (lines) {
            return new Entries(
                    terminal,
                    item -> terminal.data(Documents.line(item)),
                    () -> {},
                    () -> false,
                    values);
        }
        if (format.document()) {
            DocumentStream stream = terminal.items(format);
            return new Entries(
                    terminal, stream::item, () -> stream.end(Map.of()), stream::started, values);
        }
        return new Rows(terminal, format == Format.WIDE, values);
    }

    long changes() {
        return changes;
    }

    long gaps() {
        return gaps;
    }

    @Override
    public final void change(KeyEvent change) {
        changes++;
        print(change);
        terminal.checkOutputOpen(changes);
    }

    @Override
    public final void missing(Missing gap) {
        gaps++;
        print(gap);
    }

    abstract void print(KeyEvent change);

    abstract void print(Missing gap);

    abstract void end();

    /// Returns whether part of a JSON or YAML document has been printed, which [#end] must close.
    boolean documentStarted() {
        return false;
    }

    private static String origin(LineageHistory chapter) {
        return chapter.origin()
                .map(from ->
                        "lineage %s, continues from %s at revision %d"
                                .formatted(chapter.lineage(), from.lineage(), from.revision()))
                .orElse("lineage " + chapter.lineage());
    }

    private static final class Rows extends KeyEventView {
        private final RowStream rows;
        private final boolean wide;
        private final boolean values;
        private boolean severalLineages;

        Rows(Terminal terminal, boolean wide, boolean values) {
            super(terminal);
            var headings =
                    new ArrayList<>(
                            List.of("REVISION", "TIME", "OP", "VERSION", "SIZE", "LEASE", "KEY"));
            if (wide) {
                headings.addAll(headings.size() - 1, List.of("CREATED", "LINEAGE"));
            }
            if (values) {
                headings.add("VALUE");
            }
            this.rows = terminal.rows(headings.toArray(String[]::new));
            this.wide = wide;
            this.values = values;
        }

        @Override
        public void start(Timeline timeline) {
            severalLineages = timeline.lineageHistories().size() > 1;
        }

        @Override
        public void startLineage(LineageHistory chapter) {
            if (!severalLineages && !wide) {
                return;
            }
            row(
                    Long.toString(chapter.ranges().getFirst().first()),
                    "",
                    "lineage",
                    "",
                    "",
                    "",
                    "",
                    chapter.lineage(),
                    origin(chapter),
                    "");
        }

        @Override
        void print(KeyEvent change) {
            var deleted = change.kind() == KeyEvent.Kind.DELETED;
            row(
                    Long.toString(change.revision()),
                    (change.hasExactTime() ? "" : "≤") + Text.exactTime(change.notAfter()),
                    HistoryEntry.op(change),
                    deleted ? "" : Long.toString(change.version()),
                    deleted ? "" : Text.size(change.valueBytes()),
                    HistoryEntry.leaseId(change.lease()).orElse(""),
                    deleted ? "" : Long.toString(change.createRevision()),
                    change.lineage(),
                    KeyText.of(change.key()),
                    Text.shortened(KeyText.of(head(change.value())), VALUE_SHOWN_MAX));
        }

        private static byte[] head(byte[] value) {
            return value.length > VALUE_SHOWN_MAX * 4
                    ? Arrays.copyOf(value, VALUE_SHOWN_MAX * 4)
                    : value;
        }

        @Override
        void print(Missing gap) {
            row(
                    "%d..%d".formatted(gap.first(), gap.last()),
                    "",
                    "MISSING",
                    "",
                    "",
                    "",
                    "",
                    gap.lineage(),
                    String.join("; ", gap.reasons()),
                    "");
        }

        private void row(
                String revision,
                String time,
                String operation,
                String version,
                String size,
                String lease,
                String created,
                LineageId lineage,
                String key,
                String value) {
            var cells = new ArrayList<>(List.of(revision, time, operation, version, size, lease));
            if (wide) {
                cells.addAll(List.of(created, lineage.text()));
            }
            cells.add(key);
            if (values) {
                cells.add(value);
            }
            rows.row(cells.toArray(String[]::new));
        }

        @Override
        void end() {
            if (changes() + gaps() > 0) {
                rows.end();
            }
        }
    }

    private static final class Entries extends KeyEventView {
        private final Consumer<HistoryEntry> items;
        private final Runnable end;
        private final BooleanSupplier started;
        private final boolean values;

        Entries(
                Terminal terminal,
                Consumer<HistoryEntry> items,
                Runnable end,
                BooleanSupplier started,
                boolean values) {
            super(terminal);
            this.items = items;
            this.end = end;
            this.started = started;
            this.values = values;
        }

        @Override
        public void startLineage(LineageHistory chapter) {
            items.accept(HistoryEntry.of(chapter));
        }

        @Override
        void print(KeyEvent change) {
            items.accept(HistoryEntry.of(change, values));
        }

        @Override
        void print(Missing gap) {
            items.accept(HistoryEntry.of(gap));
        }

        @Override
        void end() {
            end.run();
        }

        @Override
        boolean documentStarted() {
            return started.getAsBoolean();
        }
    }
}
