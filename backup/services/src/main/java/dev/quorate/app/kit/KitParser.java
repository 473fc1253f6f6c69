package dev.quorate.app.kit;

import dev.quorate.manager.spec.value.StoreAddress;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Finds a recovery kit in a text, such as a mail or the export of a password manager. The text may
/// have several copies, if they agree.
final class KitParser {
    /// A shorter match is a mention in prose. A longer one is a key, even if it is damaged.
    private static final Pattern IDENTITY = Pattern.compile("AGE-SECRET-KEY-1[0-9A-Z]{20,58}");

    private static final Pattern DISABLED_IDENTITY =
            Pattern.compile("(?m)^\\h*+#\\h*+AGE-SECRET-KEY-1[0-9A-Z]{58}\\h*+$");

    /// The comments that `age-keygen >> KIT` appends, without spaces.
    private static final Pattern KEYGEN_COMMENT =
            Pattern.compile("#created:[0-9TZ:+-]++|#publickey:age1[a-z0-9]{58}");

    private final KitLines lines;
    private final List<KitCopy> copies = new ArrayList<>();
    private final Map<String, String> values = new LinkedHashMap<>();

    /// The line of each setting's first occurrence.
    private final Map<String, Integer> places = new HashMap<>();

    /// @param hasOtherText whether a rewrite of the file would lose something
    /// @param instructions the text before the settings
    record Found(RecoveryKit kit, boolean hasOtherText, String instructions) {
        /// Returns whether the instructions may have a note that a rewrite would lose. Without
        /// checksums, only equal words in the new text rule that out.
        boolean mayLoseNoteTo(String text) {
            if (KitChecksums.withoutMarks(instructions).isEmpty()
                    || KitChecksums.find(instructions).isPresent()) {
                return false;
            }
            String next = parse(text).orElseThrow().instructions();
            return !KitChecksums.of(instructions, kit).equals(KitChecksums.of(next, kit));
        }
    }

    private KitParser(KitLines lines, List<KitSetting> settings) {
        this.lines = lines;
        int first = 0;
        for (int next = 1; next <= settings.size(); next++) {
            if (next == settings.size()
                    || settings.get(next).is(KitSetting.FORMAT)
                    || settings.get(next - 1).is(KitSetting.ESCROW_RECIPIENT)) {
                copies.add(new KitCopy(lines, settings.subList(first, next)));
                first = next;
            }
        }
    }

    /// Returns empty if the text has no kit.
    ///
    /// @throws IllegalArgumentException if the kit is damaged or ambiguous. The message names the
    ///   part, and has no secret.
    /// @throws OperatorException if the store's address is invalid
    static Optional<Found> parse(String text) {
        var lines = new KitLines(text);
        List<KitSetting> settings = KitSetting.findAll(lines.text());
        if (settings.stream().noneMatch(setting -> setting.is(KitSetting.FORMAT))) {
            return Optional.empty();
        }
        var parser = new KitParser(lines, settings);
        RecoveryKit kit = parser.kit();
        parser.copies.forEach(copy -> copy.requireConfirmedJoins(kit));
        return Optional.of(
                new Found(kit, parser.hasOtherText(kit), parser.copies.getFirst().preamble()));
    }

    private RecoveryKit kit() {
        for (KitCopy copy : copies) {
            copy.settings().forEach(setting -> add(copy, setting));
        }
        String cluster = required(KitSetting.CLUSTER);
        var _ = required(KitSetting.STORE);
        RecoveryKit.Keys keys = keys();
        copies.stream().filter(KitCopy::isWhole).forEach(this::requireEverySetting);
        return new RecoveryKit(
                cluster,
                values.getOrDefault(KitSetting.FINGERPRINT, ""),
                StoreAddress.fromSettings(values),
                storeCa(),
                keys);
    }

    private void add(KitCopy copy, KitSetting setting) {
        String value = copy.value(setting);
        // Text that was added to every line, such as <br>, shows in the first setting.
        if (setting.is(KitSetting.FORMAT) && !value.equals(RecoveryKit.FORMAT)) {
            throw value.matches("\\d+")
                    ? new IllegalArgumentException("a newer version of Quorate has written it")
                    : copy.refusal(setting, "has other text where its line should end");
        }
        int line = lines.at(setting.start()).number();
        String earlier = values.putIfAbsent(setting.name(), value);
        places.putIfAbsent(setting.name(), line);
        if (earlier != null && !earlier.equals(value)) {
            throw new IllegalArgumentException(
                    "\"%s\" has two different values, in lines %d and %d"
                            .formatted(setting.name(), places.get(setting.name()), line));
        }
    }

    /// An omitted setting is a value too: a kit without an endpoint names another store.
    private void requireEverySetting(KitCopy copy) {
        for (String name : values.keySet()) {
            if (copy.settings().stream().noneMatch(setting -> setting.is(name))) {
                throw new IllegalArgumentException(
                        "\"%s\" is set in line %d, but not in the kit that begins in line %d"
                                .formatted(
                                        name,
                                        places.get(name),
                                        lines.at(copy.settings().getFirst().start()).number()));
            }
        }
    }

    private String required(String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the line \"# %s:\" is missing".formatted(name));
        }
        return value;
    }

    private String storeCa() {
        try {
            byte[] pem = Base64.getDecoder().decode(values.getOrDefault(KitSetting.STORE_CA, ""));
            return new String(pem, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException _) {
            throw new IllegalArgumentException("the value of \"store-ca\" is not Base64");
        }
    }

    private RecoveryKit.Keys keys() {
        String text = Spaces.remove(DISABLED_IDENTITY.matcher(lines.text()).replaceAll(""));
        var byRecipient = new LinkedHashMap<String, String>();
        boolean hasDamagedKey = false;
        for (String key :
                IDENTITY.matcher(text).results().map(MatchResult::group).distinct().toList()) {
            try {
                byRecipient.put(RecoveryKit.Keys.recipient(key), key);
            } catch (IllegalArgumentException _) {
                hasDamagedKey = true;
            }
        }
        String backup = take(byRecipient, KitSetting.BACKUP_RECIPIENT);
        String escrow = take(byRecipient, KitSetting.ESCROW_RECIPIENT);
        if (hasDamagedKey) {
            throw new IllegalArgumentException(
                    "a secret key other than the kit's own two is damaged");
        }
        return new RecoveryKit.Keys(backup, escrow, List.copyOf(byRecipient.values()));
    }

    private String take(Map<String, String> byRecipient, String setting) {
        String identity = byRecipient.remove(required(setting));
        if (identity == null) {
            throw new IllegalArgumentException(
                    "the secret key for \"%s\" in line %d is missing or damaged"
                            .formatted(setting, places.get(setting)));
        }
        return identity;
    }

    private boolean hasOtherText(RecoveryKit kit) {
        if (copies.size() > 1) {
            return true;
        }
        KitCopy copy = copies.getFirst();
        return !isOnlyInstructions(copy, kit)
                || !copy.settings().stream().allMatch(this::isOnlyValueAndKeys);
    }

    /// The instructions differ between clusters. Without a checksum, only their first and last
    /// words are known; see [Found#mayLoseNoteTo].
    private static boolean isOnlyInstructions(KitCopy copy, RecoveryKit kit) {
        String text = copy.preamble().strip().replaceFirst("^[\"']", "");
        String letters = Spaces.remove(text);
        if (letters.isEmpty()) {
            return true;
        }
        Optional<KitChecksums> written = KitChecksums.find(text);
        if (written.isPresent()) {
            return written.get().instructions().equals(KitChecksums.of(text, kit).instructions());
        }
        if (IDENTITY.matcher(letters).find()) {
            return false;
        }
        boolean onlyComments = text.lines().allMatch(line -> line.matches("\\h*+(#.*)?"));
        return letters.startsWith("#" + Spaces.remove(KitText.TITLE))
                && letters.endsWith(Spaces.remove(KitText.LAST_INSTRUCTION))
                && (onlyComments || copy.isWrapped());
    }

    private boolean isOnlyValueAndKeys(KitSetting setting) {
        String text = Spaces.remove(lines.text().substring(setting.valueStart(), setting.end()));
        String rest = text.substring(Spaces.remove(required(setting.name())).length());
        rest = KEYGEN_COMMENT.matcher(rest).replaceAll("");
        return IDENTITY.matcher(rest).replaceAll("").matches("[\"']?");
    }
}
