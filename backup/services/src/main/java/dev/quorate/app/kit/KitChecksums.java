package dev.quorate.app.kit;

import dev.quorate.io.Sha256;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The line of a kit's instructions that tells what Quorate wrote from what a user added. The kits
/// of 0.1.0 and 0.2.0 lack it.
record KitChecksums(String instructions, String settings) {
    private static final Pattern LINE =
            Pattern.compile("#Checksums:instructions([0-9a-f]{8}),settings([0-9a-f]{8})");

    /// A mail or a CSV file adds and removes these.
    private static final Pattern MARKS = Pattern.compile("[\\s\\h\"'>]");

    /// @param instructions with or without the line of the checksums
    static KitChecksums of(String instructions, RecoveryKit kit) {
        return new KitChecksums(
                digest(LINE.matcher(withoutMarks(instructions)).replaceFirst("")),
                digest(kit.cluster() + "\n" + new TreeMap<>(kit.storeSettings())));
    }

    /// Returns the last checksums in the text before a kit's settings.
    static Optional<KitChecksums> find(String instructions) {
        Matcher line = LINE.matcher(withoutMarks(instructions));
        return line.results()
                .map(found -> new KitChecksums(found.group(1), found.group(2)))
                .reduce((_, later) -> later);
    }

    static String withoutMarks(String text) {
        return MARKS.matcher(text).replaceAll("");
    }

    private static String digest(String text) {
        return Sha256.ofBytes(text.getBytes(StandardCharsets.UTF_8)).hex().substring(0, 8);
    }

    String line() {
        return "# Checksums: instructions %s, settings %s".formatted(instructions, settings);
    }
}
