package dev.quorate.app.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

class KitParserTest {
    private static final String FINGERPRINT = "SHA256:" + "aB3+/".repeat(8) + "xyz";
    private static final String CA = "-----BEGIN CERTIFICATE-----\n" + "QUJD\n".repeat(60);
    private static final RecoveryKit.Keys KEYS = RecoveryKit.Keys.generate();
    private static final String DIRECTORY = "file:///srv/backups";

    private static RecoveryKit kit(String store) {
        return new RecoveryKit("shop", FINGERPRINT, StoreAddress.parse(store), "", KEYS);
    }

    private static RecoveryKit inS3(String prefix) {
        var settings =
                Map.of(
                        "store", "s3://bucket/" + prefix,
                        "s3-endpoint", "https://s3.example.com:9000",
                        "s3-path-style", "true",
                        "s3-ca", "/etc/store/ca.pem",
                        "s3-sse", "aws:kms",
                        "s3-kms-key-id",
                                "arn:aws:kms:eu-north-1:111122223333:key/"
                                        + "1a2b-".repeat(7)
                                        + "f");
        return new RecoveryKit("shop", FINGERPRINT, StoreAddress.fromSettings(settings), CA, KEYS);
    }

    private static String text(RecoveryKit kit) {
        if (kit.store().directory().isPresent()) {
            return KitText.ofPod(kit, "shop.kit");
        }
        // The instructions for S3 need its module.
        return KitText.compose(List.of(KitText.TITLE + " \"shop\"", "A recovery needs S3."), kit);
    }

    private static KitParser.Found parse(String text) {
        return KitParser.parse(text).orElseThrow();
    }

    private static String eachLine(String text, UnaryOperator<String> change) {
        return text.lines().map(change).collect(Collectors.joining("\n", "", "\n"));
    }

    /// Wraps as `fold` does, with or without `-s`.
    private static String fold(String text, int width, boolean atSpaces) {
        return eachLine(
                text,
                line -> {
                    var parts = new ArrayList<String>();
                    String rest = line;
                    while (rest.length() > width) {
                        int space = atSpaces ? rest.lastIndexOf(' ', width - 1) : -1;
                        int end = space < 0 ? width : space + 1;
                        parts.add(rest.substring(0, end));
                        rest = rest.substring(end);
                    }
                    parts.add(rest);
                    return String.join("\n", parts);
                });
    }

    private static String quotedInMail(String text) {
        return eachLine(text, line -> "> " + line);
    }

    private static String inCsv(String text) {
        return "\"" + text.strip().replace("\"", "\"\"") + "\"\n";
    }

    private static String inLetter(String text) {
        return "Hi Kim,\n\n# note: keep this\n" + text + "\nThanks\n-- \nSam\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"S3-endpoint:", "s3-endpoint :", "s3\u2011endpoint:", "s3_endpoint:"})
    void readsTheEndpointWhoseNameAnEditorHasChanged(String label) {
        RecoveryKit kit = inS3("shop");
        String text = text(kit).replace("s3-endpoint:", label);

        assertThat(text).contains(label);
        assertThat(parse(text).kit().store()).isEqualTo(kit.store());
    }

    private static List<UnaryOperator<String>> changes(int width) {
        return List.of(
                text -> text.replace("\n", "\r\n"),
                text -> text.replace("\n", "\n\n"),
                text -> text.replace("\n", " "),
                text -> text.replace("\n", ""),
                text -> fold(text, width, true),
                text -> fold(text, width, false),
                text -> eachLine(text, line -> "    " + line),
                text -> eachLine(text, String::strip),
                KitParserTest::inCsv,
                KitParserTest::quotedInMail);
    }

    private static String randomPath(Random random, String characters) {
        var path = new StringBuilder("a");
        for (int left = random.nextInt(120); left > 0; left--) {
            path.append(characters.charAt(random.nextInt(characters.length())));
            path.append("x".repeat(random.nextInt(4) == 0 ? 3 : 1));
        }
        return path.toString();
    }

    private static void assertRefused(String text, String cause) {
        assertThatThrownBy(() -> KitParser.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(cause)
                .hasMessageNotContaining(KEYS.backup().substring(20, 30))
                .hasMessageNotContaining(KEYS.escrow().substring(20, 30));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "## s3-region: old",
                "# # s3-endpoint: https://old",
                "# s3-credentials: in Vault",
                "# store-owner: team a"
            })
    void takesNotesAndDisabledSettingsForOtherText(String line) {
        RecoveryKit kit = inS3("etcd");

        KitParser.Found found = parse(text(kit).replace("# s3-endpoint", line + "\n# s3-endpoint"));

        assertThat(found.kit().lines()).isEqualTo(kit.lines());
        assertThat(found.hasOtherText()).isTrue();
    }

    @Test
    void takesAKeyAmongTheInstructionsForOtherText() {
        String key = "# " + AgeIdentities.generate() + "\n";

        String text = text(inS3("etcd")).replace("# A recovery", key + "# A recovery");

        assertThat(parse(text).hasOtherText()).isTrue();
    }

    @Test
    void readsTheSameKitAfterAnyOneChangeAndWithTextAroundIt() {
        var random = new Random(1);
        for (int round = 0; round < 10; round++) {
            RecoveryKit kit =
                    round % 2 == 0
                            ? inS3(randomPath(random, "abc-/."))
                            : kit("file:///" + randomPath(random, "abcdefg-/ "));
            String text = text(kit);
            List<String> expected = kit.lines();
            for (UnaryOperator<String> change : changes(64 + random.nextInt(17))) {
                String changed = change.apply(text);

                assertThat(parse(changed).kit().lines()).as(changed).isEqualTo(expected);
                assertThat(parse(changed).hasOtherText()).as(changed).isFalse();
                for (String mail : List.of(inLetter(changed), inLetter(quotedInMail(changed)))) {
                    assertThat(parse(mail).kit().lines()).as(mail).isEqualTo(expected);
                    assertThat(parse(mail).hasOtherText()).as(mail).isTrue();
                }
            }
        }
    }

    @Test
    void neverReadsAnotherKitAfterSeveralChanges() {
        int accepted = 0;
        for (int seed = 0; seed < 400; seed++) {
            var random = new Random(seed);
            RecoveryKit kit =
                    random.nextBoolean()
                            ? inS3(randomPath(random, "abc-/."))
                            : kit("file:///" + randomPath(random, "abcdefghijklm-/  #\""));
            String changed = text(kit);
            for (int left = 2 + random.nextInt(2); left > 0; left--) {
                List<UnaryOperator<String>> changes = changes(60 + random.nextInt(50));
                changed = changes.get(random.nextInt(changes.size())).apply(changed);
            }

            List<String> read;
            try {
                read = KitParser.parse(changed).map(found -> found.kit().lines()).orElse(List.of());
            } catch (IllegalArgumentException | OperatorException refused) {
                assertThat(refused).hasMessageNotContaining("AGE-SECRET");
                continue;
            }
            if (!read.isEmpty()) {
                assertThat(read).as("seed %d:%n%s", seed, changed).isEqualTo(kit.lines());
                accepted++;
            }
        }
        assertThat(accepted).isGreaterThan(200);
    }

    @Test
    void refusesAMailThatQuotesAnOlderKit() {
        String current = text(kit(DIRECTORY));

        assertRefused(
                current + quotedInMail(text(kit("file:///srv/old"))),
                "\"store\" has two different values, in lines");
        assertRefused(
                current + "> # fingerprint: " + FINGERPRINT.replace("xyz", "abc"),
                "\"fingerprint\" has two different values");
    }

    @Test
    void doesNotAddTheSettingsOfAnOlderKit() {
        String older = text(inS3("a"));
        String current = older.replaceFirst("# s3-endpoint: .*\n", "");

        assertRefused(current + quotedInMail(older), "\"s3-endpoint\" is set in line");
        assertRefused("# s3-region: eu-north-1\n" + current, "\"s3-region\" is set in line 1,");
    }

    @Test
    void readsCopiesThatAgree() {
        RecoveryKit kit = inS3("a".repeat(90));

        KitParser.Found found = parse(text(kit) + quotedInMail(fold(text(kit), 72, true)));

        assertThat(found.kit().lines()).isEqualTo(kit.lines());
        assertThat(found.hasOtherText()).isTrue();
    }

    @Test
    void refusesAPathWhoseLineBreakMayHaveBeenASpace() {
        String text = text(kit("file:///" + "a".repeat(61) + " backups"));

        assertRefused(
                eachLine(fold(text, 78, false), String::strip),
                "can be joined in more than one way");
        assertRefused(fold(text, 78, false).replace("\n", " "), "the value of \"store\"");
    }

    @Test
    void doesNotJoinANoteToAnAddress() {
        for (String store : List.of(DIRECTORY, "s3://bucket/" + "a".repeat(100))) {
            String text =
                    text(kit(store)).replace("# store: " + store, "# store: " + store + "\nold");

            for (String content : List.of(text, fold(text, 78, true), text.replace("\n", " "))) {
                assertRefused(content, "the value of \"store\"");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "s3-endpoint", "s3-ca", "s3-profile"})
    void doesNotJoinANoteToAnAddressThatFillsItsLine(String name) {
        var settings = new HashMap<>(inS3("etcd").store().settings());
        String start = "# %s: ".formatted(name);
        String value = settings.getOrDefault(name, "").replace(":9000", "/");
        settings.put(name, value + "a".repeat(72 - start.length() - value.length()));
        var kit =
                new RecoveryKit("shop", FINGERPRINT, StoreAddress.fromSettings(settings), CA, KEYS);
        String wrapped = fold(text(kit), 72, false);
        String line = start + settings.get(name) + "\n";

        assertThat(parse(wrapped).kit().lines()).isEqualTo(kit.lines());
        assertRefused(wrapped.replace(line, line + "old\n"), "the value of \"%s\"".formatted(name));
    }

    private static String released(String name) throws IOException {
        try (InputStream in = KitParserTest.class.getResourceAsStream(name + ".kit")) {
            return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /// Each file is the output of that release's writer, with keys that protect nothing.
    @ParameterizedTest
    @ValueSource(strings = {"0.1.0-directory", "0.1.0-s3", "0.2.0-directory", "0.2.0-s3"})
    void readsTheKitOfAnEarlierReleaseAfterAnyOneChange(String name) throws IOException {
        String text = released(name);
        List<String> content = text.substring(text.indexOf("# kit-format")).lines().toList();

        assertThat(parse(text).kit().lines()).isEqualTo(content);
        assertThat(parse(text).hasOtherText()).isFalse();
        for (UnaryOperator<String> change : changes(72)) {
            String changed = change.apply(text);

            assertThat(parse(changed).kit().lines()).as(changed).isEqualTo(content);
            assertThat(parse(changed).hasOtherText()).as(changed).isFalse();
        }
    }

    @Test
    void doesNotJoinANoteInTheKitOfAnEarlierRelease() throws IOException {
        String text = released("0.2.0-s3");
        String line =
                text.lines().filter(each -> each.startsWith("# store:")).findFirst().orElseThrow();

        assertRefused(
                fold(text.replace(line, line + "\nold"), line.length(), false),
                "the value of \"store\"");
    }

    @Test
    void namesTheDamagedPart() {
        String text = text(kit(DIRECTORY));

        assertRefused(text.replace("xyz", "xy"), "the value of \"fingerprint\"");
        assertRefused(text.replace("\n", "<br>\n"), "the value of \"kit-format\"");
        assertRefused(text.replace("\n", "\\n"), "the value of \"kit-format\"");
        assertRefused(text.replace("kit-format: 1", "kit-format: 2"), "a newer version");
        assertRefused(text.replace("# cluster: shop\n", ""), "\"# cluster:\" is missing");
        assertRefused(
                text.replace(KEYS.escrow(), KEYS.escrow().substring(0, 60)),
                "the secret key for \"escrow-recipient\"");
        assertRefused(
                text + AgeIdentities.generate().substring(0, 60), "other than the kit's own two");
        assertRefused(
                text.replace("# store: " + DIRECTORY, "# store: " + KEYS.backup()),
                "the value of \"store\"");
    }

    @Test
    void notesAreOtherTextButAnAppendedIdentityIsNot() {
        String text = text(kit(DIRECTORY));
        String key = AgeIdentities.generate();
        String appended =
                "%s# created: 2027-01-05T14:02:00+01:00\n# public key: %s\n%s\n"
                        .formatted(text, RecoveryKit.Keys.recipient(key), key);

        assertThat(parse(appended).hasOtherText()).isFalse();
        assertThat(parse(appended).kit().keys().others()).containsExactly(key);
        for (String noted :
                List.of(
                        "# a note\n" + text,
                        text + "# a note\n",
                        text + "# " + key + "\n",
                        text.replace("# Test this", "# a note\n# Test this"),
                        text.replace("password manager.", "password manager. Ask Kim."),
                        text.replace("# Quorate reads", "# a note\n# Quorate reads"),
                        text.replace("# Test this", "a note\n# Test this"),
                        text.replace("# kit-format", "# a note\n# kit-format"),
                        text.replace("# backup-recipient", "# a note\n# backup-recipient"))) {
            assertThat(parse(noted).kit().lines()).isEqualTo(kit(DIRECTORY).lines());
            assertThat(parse(noted).hasOtherText()).as(noted).isTrue();
        }
    }
}
