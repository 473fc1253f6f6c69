package dev.quorate.io;

import dev.quorate.Text;

import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.LoadSettingsBuilder;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.constructor.StandardConstructor;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.CoreSchema;

import java.util.Iterator;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses all YAML, within the same limits on size and nesting. Each method has the rules of one
/// kind of file, and throws [InvalidYamlException]. A document consists of maps, lists and scalars.
public final class YamlInput {
    /// A spec needs 5 levels, and a pod's manifest about 15.
    public static final int DEPTH_MAX = 64;

    /// A kubeconfig with 1,000 clusters, users and contexts has about 40,000 keys and values.
    static final int NODES_MAX = 100_000;

    private static final int KUBECONFIG_ALIASES_MAX = 1000;

    private static final String OTHER_SPACE = "[\\p{Zs}&&[^ ]]";

    /// Finds another space in the indentation, beside punctuation or at the end of a line, as in
    /// text from a web page. The first alternatives skip quoted text and comments.
    private static final Pattern MISPLACED_SPACE =
            Pattern.compile(
                    String.join(
                            "|",
                            "(?m)\"[^\"\\n]*+\"|'[^'\\n]*+'|#.*+",
                            "(?:^[ -]*+|(?<=[:,\\[\\]{}\"']))(?<after>" + OTHER_SPACE + ")",
                            "(?<before>" + OTHER_SPACE + ") *+(?:[:#,\\]}]|$)"));

    private YamlInput() {}

    /// Returns the parser's events, for a reader with its own rules. The iterator also throws the
    /// library's syntax errors, which quote the text.
    public static Iterator<Event> events(String text) {
        refuseMisplacedSpace(text);
        return parser(text, settings(text).build());
    }

    /// Reads a text that must have no second document and no duplicate keys.
    public static @Nullable Object onlyDocument(String text) {
        refuseMisplacedSpace(text);
        return load(text, settings(text).build(), Composer::getSingleNode);
    }

    /// Reads as etcd and the kubelet do: the first document, and the last of duplicate keys.
    public static @Nullable Object firstDocument(String text) {
        return load(text, settings(text).setAllowDuplicateKeys(true).build(), YamlInput::first);
    }

    /// Reads like [#firstDocument], and also resolves merge keys, as kubectl does.
    public static @Nullable Object kubeconfig(String text) {
        refuseMisplacedSpace(text);
        LoadSettings settings =
                settings(text)
                        .setSchema(new CoreSchema())
                        .setAllowDuplicateKeys(true)
                        .setMaxAliasesForCollections(KUBECONFIG_ALIASES_MAX)
                        .build();
        return load(text, settings, YamlInput::first);
    }

    private static LoadSettingsBuilder settings(String text) {
        if (text.length() > UserText.BYTES_MAX) {
            throw new InvalidYamlException(
                    0, 0, "the YAML is larger than " + Text.size(UserText.BYTES_MAX));
        }
        // With its small default buffer, the parser copies a long word repeatedly.
        return LoadSettings.builder()
                .setBufferSize(text.length() + 1)
                .setCodePointLimit(Integer.MAX_VALUE);
    }

    private static Parser parser(String text, LoadSettings settings) {
        return new BoundedYamlParser(new ParserImpl(settings, new StreamReader(settings, text)));
    }

    private static Optional<Node> first(Composer documents) {
        return documents.hasNext() ? Optional.of(documents.next()) : Optional.empty();
    }

    private static @Nullable Object load(
            String text, LoadSettings settings, Function<Composer, Optional<Node>> document) {
        try {
            Optional<Node> root = document.apply(new Composer(settings, parser(text, settings)));
            return new StandardConstructor(settings).constructSingleDocument(root);
        } catch (YamlEngineException error) {
            throw YamlErrors.withoutContent(error, text);
        }
    }

    /// YAML reads such a space as a letter. The parser would blame another line, or find other
    /// keys.
    private static void refuseMisplacedSpace(String text) {
        Matcher found = MISPLACED_SPACE.matcher(text);
        while (found.find()) {
            int index = Math.max(found.start("after"), found.start("before"));
            if (index >= 0) {
                int space = text.codePointAt(index);
                String name = Character.getName(space).toLowerCase(Locale.ROOT);
                throw InvalidYamlException.at(
                        text, index, "%s (U+%04X) instead of a plain space".formatted(name, space));
            }
        }
    }
}
