package dev.quorate.cli.option;

import dev.quorate.cli.output.Format;

import picocli.CommandLine.Option;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Locale;

/// The `-o` option, which selects the output format.
public final class OutputOptions {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            completionCandidates = Formats.class,
            description = "Output format: ${COMPLETION-CANDIDATES} (default: table).")
    public Format format = Format.TABLE;

    static final class Formats implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Arrays.stream(Format.values())
                    .map(format -> format.name().toLowerCase(Locale.ROOT))
                    .iterator();
        }
    }
}
