package dev.quorate.app.kit;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// The place of one `# NAME: VALUE` in the text of [KitLines].
///
/// @param start the offset of the `#`
/// @param valueStart the offset after the colon
/// @param end the offset of the next setting, or the end of the text
record KitSetting(String name, int start, int valueStart, int end) {
    static final String FORMAT = "kit-format";
    static final String CLUSTER = "cluster";
    static final String FINGERPRINT = "fingerprint";
    static final String STORE = "store";
    static final String STORE_CA = "store-ca";
    static final String BACKUP_RECIPIENT = "backup-recipient";
    static final String ESCROW_RECIPIENT = "escrow-recipient";

    private static final Set<String> NAMES =
            Set.of(
                    FORMAT,
                    CLUSTER,
                    FINGERPRINT,
                    STORE,
                    STORE_CA,
                    BACKUP_RECIPIENT,
                    ESCROW_RECIPIENT,
                    "s3-endpoint",
                    "s3-region",
                    "s3-path-style",
                    "s3-ca",
                    "s3-profile",
                    "s3-sse",
                    "s3-kms-key-id",
                    "s3-storage-class",
                    "azure-endpoint");

    /// A line may have been broken anywhere, also within a name.
    private static final Pattern LABEL =
            Pattern.compile("#[\\s\\h]++((?:[\\w\\p{Pd}]|\\n\\h*+){1,40})\\h?:");

    /// Returns the settings in their order. Other comments of the same form are not settings.
    static List<KitSetting> findAll(String text) {
        List<MatchResult> labels =
                LABEL.matcher(text)
                        .results()
                        .filter(label -> isKnown(nameOf(label)) && !isDisabled(text, label))
                        .toList();
        var settings = new ArrayList<KitSetting>();
        for (int i = 0; i < labels.size(); i++) {
            MatchResult label = labels.get(i);
            int end = i + 1 < labels.size() ? labels.get(i + 1).start() : text.length();
            settings.add(new KitSetting(nameOf(label), label.start(), label.end(), end));
        }
        return settings;
    }

    /// Editors change capitals and hyphens, and a kit without its endpoint names another store. A
    /// single word must be exact, because a note may well say "Store:".
    private static String nameOf(MatchResult label) {
        String written = Spaces.remove(label.group(1));
        String name = written.toLowerCase(Locale.ROOT).replaceAll("[_\\p{Pd}]", "-");
        return name.contains("-") ? name : written;
    }

    static boolean isKnown(String name) {
        return NAMES.contains(name);
    }

    /// Returns whether a second `#` at the start of the line makes a setting a comment.
    private static boolean isDisabled(String text, MatchResult label) {
        int before = label.start() - 1;
        boolean marked = false;
        while (before >= 0 && "# \t".indexOf(text.charAt(before)) >= 0) {
            marked |= text.charAt(before) == '#';
            before--;
        }
        return marked && (before < 0 || text.charAt(before) == '\n');
    }

    boolean is(String other) {
        return name.equals(other);
    }
}
