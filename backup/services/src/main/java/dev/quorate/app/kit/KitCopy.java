package dev.quorate.app.kit;

import dev.quorate.backup.encryption.AgeIdentities;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Restores the values in one copy of a kit, whose line breaks may have changed.
///
/// Keys and the fingerprint have a fixed form. An address has none, so its lines are joined only
/// where wrapping explains the break. The line of the backup recipient shows what happened to the
/// text, because its content is known and it is wider than a mail.
final class KitCopy {
    private static final String RECIPIENT_LABEL = "# backup-recipient: ";
    private static final int RECIPIENT_LENGTH = 62;
    private static final int RECIPIENT_LINE_LENGTH = RECIPIENT_LABEL.length() + RECIPIENT_LENGTH;

    private static final Pattern RECIPIENT = Pattern.compile("age1[a-z0-9]{58}");
    private static final Pattern UNCHANGED_RECIPIENT =
            Pattern.compile(RECIPIENT_LABEL + RECIPIENT.pattern());
    private static final Pattern FINGERPRINT = Pattern.compile("SHA256:[A-Za-z0-9+/]{43}");
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");
    private static final Pattern COMMENT = Pattern.compile("[\\s\\h]#");
    private static final Pattern COMMENT_LINE = Pattern.compile("\\n\\h*+#");

    private final KitLines lines;
    private final String text;
    private final List<KitSetting> settings;

    /// The column at which words were cut, or 0.
    private final int wrapColumn;

    /// Whether the recipient's line was broken.
    private final boolean wrapped;

    /// Whether line breaks were at most added to that line, and no space was added or lost.
    private final boolean keptSpaces;

    /// Whether several settings share a line.
    private final boolean merged;

    /// @param settings a whole kit, or settings that stand outside of one
    KitCopy(KitLines lines, List<KitSetting> settings) {
        this.lines = lines;
        this.text = lines.text();
        this.settings = List.copyOf(settings);
        String recipient =
                settings.stream()
                        .filter(setting -> setting.is(KitSetting.BACKUP_RECIPIENT))
                        .findFirst()
                        .map(setting -> text.substring(setting.start(), setting.end()))
                        .orElse("");
        int firstBreak = recipient.indexOf('\n');
        this.wrapped = firstBreak >= 0 && firstBreak < RECIPIENT_LINE_LENGTH;
        this.keptSpaces = UNCHANGED_RECIPIENT.matcher(recipient.replace("\n", "")).lookingAt();
        this.merged = settings.stream().skip(1).anyMatch(each -> !lines.beginsLine(each.start()));
        List<KitLines.Line> own =
                lines.between(settings.getFirst().start(), settings.getLast().start()).toList();
        boolean narrow = own.stream().allMatch(line -> line.length() < RECIPIENT_LINE_LENGTH);
        this.wrapColumn =
                wrapped && narrow
                        ? own.stream().mapToInt(KitLines.Line::width).max().orElseThrow()
                        : 0;
    }

    List<KitSetting> settings() {
        return settings;
    }

    /// Returns whether the copy has the first and the last setting of a kit.
    boolean isWhole() {
        return settings.getFirst().is(KitSetting.FORMAT)
                && settings.getLast().is(KitSetting.ESCROW_RECIPIENT);
    }

    boolean isWrapped() {
        return wrapped;
    }

    /// @throws IllegalArgumentException if the value is damaged or ambiguous; the message does not
    ///   repeat it
    String value(KitSetting setting) {
        String rest = text.substring(setting.valueStart(), setting.end());
        return switch (setting.name()) {
            case KitSetting.BACKUP_RECIPIENT, KitSetting.ESCROW_RECIPIENT -> {
                Matcher key = RECIPIENT.matcher(Spaces.remove(rest));
                if (!key.lookingAt()) {
                    throw damaged(setting);
                }
                yield key.group();
            }
            case KitSetting.FINGERPRINT -> fixedForm(setting, rest, FINGERPRINT);
            case KitSetting.STORE_CA -> fixedForm(setting, rest, BASE64);
            default -> freeForm(setting, rest);
        };
    }

    /// Refuses a value that was joined from several lines, unless the instructions confirm it. A
    /// note below a full line looks the same as the rest of that line.
    ///
    /// @param kit the result of joining
    void requireConfirmedJoins(RecoveryKit kit) {
        String checksum = KitChecksums.of("", kit).settings();
        if (KitChecksums.find(preamble())
                .filter(own -> own.settings().equals(checksum))
                .isPresent()) {
            return;
        }
        for (KitSetting setting : settings) {
            boolean isFreeForm =
                    setting.is(KitSetting.CLUSTER)
                            || kit.storeSettings().containsKey(setting.name());
            if (isFreeForm && isJoined(setting) && !isInInstructions(setting)) {
                throw ambiguous(setting);
            }
        }
    }

    /// Returns the text before the first setting.
    String preamble() {
        return text.substring(0, settings.getFirst().start());
    }

    private boolean isJoined(KitSetting setting) {
        String value = value(setting);
        return !text.substring(setting.valueStart(), setting.end()).contains(value)
                || (merged && Spaces.occurIn(value));
    }

    /// A kit without checksums repeats only its store. [#path] has compared a directory.
    private boolean isInInstructions(KitSetting setting) {
        String value = value(setting);
        String sentence = Spaces.remove(KitText.BUCKET + value + ":");
        return setting.is(KitSetting.STORE)
                && (value.startsWith("file:") || Spaces.remove(preamble()).contains(sentence));
    }

    private String fixedForm(KitSetting setting, String rest, Pattern form) {
        String value = Spaces.remove(before(COMMENT, rest));
        if (!form.matcher(value).matches()) {
            throw damaged(setting);
        }
        return value;
    }

    private String freeForm(KitSetting setting, String rest) {
        boolean isPath = setting.is("s3-ca") || Spaces.remove(rest).startsWith("file:");
        String own = before(isPath ? COMMENT_LINE : COMMENT, rest);
        String plain = Spaces.plain(own);
        int indent = plain.length() - plain.stripLeading().length();
        String broken = own.substring(indent, indent + plain.strip().length());
        if (broken.isEmpty() || AgeIdentities.isKey(Spaces.remove(broken))) {
            throw damaged(setting);
        }
        int start = setting.valueStart() + indent;
        boolean mayContinue = own.length() < rest.length() && isFull(start + broken.length());
        if (isPath && mayContinue) {
            throw ambiguous(setting);
        }
        Optional<String> value = isPath ? path(setting, start, broken) : word(start, broken);
        return value.orElseThrow(() -> ambiguous(setting));
    }

    /// Joins a value that cannot have spaces.
    private Optional<String> word(int start, String broken) {
        for (int at = broken.indexOf('\n'); at >= 0; at = broken.indexOf('\n', at + 1)) {
            boolean afterHyphen = wrapped && broken.charAt(at - 1) == '-';
            if (!isFull(start + at) && !afterHyphen) {
                return Optional.empty();
            }
        }
        return Optional.of(broken.replaceAll("\\n\\h*+", "")).filter(word -> !Spaces.occurIn(word));
    }

    /// Joins a value in which a line break may stand for a space, and a space for a line break.
    private Optional<String> path(KitSetting setting, int start, String broken) {
        for (int at = broken.indexOf('\n'); at >= 0; at = broken.indexOf('\n', at + 1)) {
            if (!keptSpaces || !(isFull(start + at) || isBreakAtSpace(start + at))) {
                return Optional.empty();
            }
        }
        String path = broken.replace("\n", "");
        if (path.contains("\u00a0") && !keptSpaces) {
            return Optional.empty();
        }
        // A CSV file doubles each quote, as the one after the cluster's name in the title.
        if (path.contains("\"\"") && text.replace("\n", "").contains("cluster \"\"")) {
            return Optional.empty();
        }
        boolean mayHaveOtherLines = merged && (path.contains("#") || Spaces.occurIn(path));
        boolean doubtful = mayHaveOtherLines || broken.contains("\n");
        if (doubtful && !(keptSpaces && isConfirmed(setting, path))) {
            return Optional.empty();
        }
        return Optional.of(path);
    }

    /// Returns whether the instructions, where lines break at other places, have the same
    /// directory. A CA file's path is left to [#requireConfirmedJoins].
    private boolean isConfirmed(KitSetting setting, String path) {
        String sentence = KitText.DIRECTORY + path.replaceFirst("^file://", "");
        return !setting.is(KitSetting.STORE)
                || Pattern.compile(Pattern.quote(sentence) + "\\h*+#")
                        .matcher(text.replace("\n", ""))
                        .find();
    }

    private boolean isFull(int offset) {
        return lines.at(offset).width() == wrapColumn;
    }

    /// Returns whether a line ends with a space, and the next word did not fit into it.
    private boolean isBreakAtSpace(int lineEnd) {
        String nextLine = text.substring(lineEnd + 1, text.indexOf('\n', lineEnd + 1)) + " ";
        int word = nextLine.indexOf(' ') + 1;
        return wrapColumn > 0
                && text.charAt(lineEnd - 1) == ' '
                && lines.at(lineEnd).width() + word > wrapColumn;
    }

    private static String before(Pattern end, String rest) {
        Matcher found = end.matcher(rest);
        return found.find() ? rest.substring(0, found.start()) : rest;
    }

    private IllegalArgumentException damaged(KitSetting setting) {
        return refusal(setting, "is incomplete, or has other text in it");
    }

    private IllegalArgumentException ambiguous(KitSetting setting) {
        return refusal(
                setting,
                "can be joined in more than one way: it must be alone on one line, up to the next"
                        + " \"#\" line");
    }

    IllegalArgumentException refusal(KitSetting setting, String cause) {
        return new IllegalArgumentException(
                "the value of \"%s\" in line %d %s"
                        .formatted(setting.name(), lines.at(setting.start()).number(), cause));
    }
}
