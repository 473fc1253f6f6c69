package dev.quorate.manager.spec.value;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.spec.value.StoreAddress.Directory;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Parses and validates the address of a backup store, by its scheme.
public final class StoreAddressParser {
    static final String FILE_SCHEME = "file://";

    /// The syntax of one kind of address.
    ///
    /// @param start what every valid address begins with, for the JSON Schema
    /// @param service the kind of store, for messages
    /// @param unit the service's word for a [StoreAddress.Bucket]
    /// @param parser takes the result of [StoreAddress#settings]
    private record Scheme(
            String name,
            String start,
            String example,
            String service,
            String unit,
            Function<Map<String, String>, StoreAddress> parser) {
        boolean matches(String address) {
            return address.startsWith(name + "://");
        }
    }

    private static final Scheme FILE =
            new Scheme(
                    "file",
                    "file:///",
                    "file:///dir",
                    "a directory",
                    "directory",
                    settings -> directory(textOf(settings)));

    /// The name of each is also the key of its options in a spec, and the prefix of its flags.
    private static final List<Scheme> REMOTE =
            List.of(
                    new Scheme(
                            "s3",
                            "s3://",
                            "s3://bucket/prefix",
                            "S3",
                            "bucket",
                            settings -> S3AddressParser.address(textOf(settings), settings)),
                    new Scheme(
                            "azure",
                            "azure://",
                            "azure://account/container/prefix",
                            "Azure",
                            "container",
                            settings -> AzureAddressParser.address(textOf(settings), settings)));

    private static final List<Scheme> SCHEMES =
            Stream.concat(Stream.of(FILE), REMOTE.stream()).toList();

    /// Names are limited to 1,024 bytes. The other half is reserved for the objects below the
    /// prefix.
    private static final int PREFIX_BYTES_MAX = 512;

    private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9._=/-]+");

    static final String EXPECTED =
            "use " + String.join(" or ", SCHEMES.stream().map(Scheme::example).toList());

    private static final Pattern SECRET =
            Pattern.compile("(?i)AccountKey=|SharedAccessSignature=|[?&]sig=");

    private static final Pattern PERCENT_ENCODED = Pattern.compile("%[0-9A-Fa-f]{2}");

    private StoreAddressParser() {}

    /// Returns the regular expression for the beginning of a valid address.
    public static String pattern() {
        return "^(" + String.join("|", SCHEMES.stream().map(Scheme::start).toList()) + ")";
    }

    /// Returns the word for the bucket of a printed address, or empty for a directory.
    public static Optional<String> unitOf(String text) {
        return REMOTE.stream().filter(scheme -> scheme.matches(text)).map(Scheme::unit).findFirst();
    }

    /// Returns the [#form] of each remote store, for advice.
    public static String remoteForms() {
        return String.join(" or ", optionKeys().stream().map(StoreAddressParser::form).toList());
    }

    /// Returns the keys of a store's options in a spec, such as `s3`. They apply to the addresses
    /// with that scheme.
    public static List<String> optionKeys() {
        return REMOTE.stream().map(Scheme::name).toList();
    }

    /// Returns the form of an address with placeholders, such as `s3://BUCKET/PREFIX`.
    ///
    /// @param key one of [#optionKeys]
    public static String form(String key) {
        Scheme scheme = REMOTE.get(optionKeys().indexOf(key));
        return scheme.start()
                + scheme.example().substring(scheme.start().length()).toUpperCase(Locale.ROOT);
    }

    static StoreAddress address(String text) {
        return address(Map.of("store", text));
    }

    static StoreAddress address(Map<String, String> settings) {
        String text = textOf(settings);
        // The other errors repeat the address.
        if (SECRET.matcher(text).find()) {
            throw invalid(
                    "the store address contains a key or a SAS",
                    "use azure://ACCOUNT/CONTAINER/PREFIX, and set the credentials in"
                            + " AZURE_STORAGE_CONNECTION_STRING or AZURE_STORAGE_SAS_TOKEN");
        }
        if (hasControlCharacter(text) || !text.equals(text.strip())) {
            throw invalid(
                    "the store address '%s' contains control characters, or leading or trailing spaces"
                            .formatted(Text.printable(text)),
                    EXPECTED);
        }
        Scheme scheme =
                SCHEMES.stream()
                        .filter(each -> each.matches(text))
                        .findFirst()
                        .orElseThrow(() -> unknownScheme(text));
        StoreAddress address = scheme.parser().apply(settings);
        for (String key : optionKeys()) {
            if (!key.equals(scheme.name())
                    && settings.keySet().stream().anyMatch(name -> name.startsWith(key + "-"))) {
                throw foreignOptions(address, key);
            }
        }
        return address;
    }

    private static String textOf(Map<String, String> settings) {
        return settings.getOrDefault("store", "");
    }

    /// Returns what a store is, such as `a directory` or `in S3`.
    public static String describe(StoreAddress address) {
        return REMOTE.stream()
                .filter(scheme -> scheme.matches(address.toString()))
                .map(scheme -> "in " + scheme.service())
                .findFirst()
                .orElse(FILE.service());
    }

    /// Returns the error for options of another kind of store.
    ///
    /// @param key one of [#optionKeys]
    static OperatorException foreignOptions(StoreAddress address, String key) {
        Scheme owner = REMOTE.get(optionKeys().indexOf(key));
        return invalid(
                "the store %s is %s, but %s options were given"
                        .formatted(address, describe(address), owner.service()),
                "remove the --%s-* options, or use an %s store".formatted(key, owner.start()));
    }

    static OperatorException withoutVersions(StoreAddress address, String reason) {
        return invalid(
                "cannot read %s as of an earlier time: %s".formatted(address, reason),
                "run the command without --store-time");
    }

    /// Validates the part of an address after its bucket, and returns it without a trailing slash.
    static String prefix(String text, String path) {
        if (path.isEmpty()) {
            return path;
        }
        String prefix = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
        checkSegments(text, prefix);
        if (!PREFIX.matcher(prefix).matches()) {
            throw invalid(
                    "the prefix of %s contains characters that are not portable across stores"
                            .formatted(text),
                    "use only letters, digits and . _ - =");
        }
        if (prefix.length() > PREFIX_BYTES_MAX) {
            throw invalid(
                    "the prefix of the store address is too long (%d bytes)"
                            .formatted(prefix.length()),
                    "use at most %d bytes".formatted(PREFIX_BYTES_MAX));
        }
        return prefix;
    }

    private static StoreAddress directory(String text) {
        var path = text.substring(FILE_SCHEME.length());
        if (!path.startsWith("/")) {
            throw invalid(
                    "the store address %s is not an absolute path".formatted(text),
                    "use three slashes, for example file:///%s"
                            .formatted(
                                    path.isEmpty() ? "srv/backups" : path.replace("~/", "home/")));
        }
        if (PERCENT_ENCODED.matcher(path).find()) {
            throw invalid(
                    "the store address %s looks percent-encoded".formatted(text),
                    "use the literal path, including any spaces");
        }
        var trimmed = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
        if (trimmed.isEmpty()) {
            throw invalid(
                    "the store address %s is the root of the file system".formatted(text),
                    "use a dedicated directory, for example file:///srv/backups");
        }
        checkSegments(text, trimmed.substring(1));
        return new Directory(Path.of(trimmed));
    }

    private static void checkSegments(String text, String path) {
        for (var segment : path.split("/", -1)) {
            if (segment.isEmpty()) {
                throw invalid(
                        "the store address %s has an empty path segment".formatted(text),
                        "remove the repeated slash");
            }
            if (segment.equals(".") || segment.equals("..")) {
                throw invalid(
                        "the store address %s has the path segment '%s'".formatted(text, segment),
                        "use a path without . and ..");
            }
        }
    }

    private static OperatorException unknownScheme(String text) {
        if (text.startsWith("gs://")) {
            return googleCloudStorage(text);
        }
        if (text.matches("https?://[^/]+\\.blob\\.core\\..*|(az|azblob|abs|wasbs?)://.*")) {
            return invalid(
                    "the store address is not in Quorate's form for Azure",
                    "use azure://ACCOUNT/CONTAINER/PREFIX");
        }
        if (text.startsWith("https://") || text.startsWith("http://")) {
            return invalid(
                    "the store address is an HTTP URL",
                    "use s3://BUCKET/PREFIX, and set the server with "
                            + S3AddressParser.ENDPOINT_SETTING);
        }
        if (text.startsWith("file:")) {
            return invalid(
                    "the store address %s needs two slashes after file:".formatted(text),
                    "use file:///dir");
        }
        if (text.startsWith("/")) {
            return invalid(
                    "the store address %s has no scheme".formatted(text),
                    "use file://%s".formatted(text));
        }
        return invalid("the store address '%s' has no supported scheme".formatted(text), EXPECTED);
    }

    private static OperatorException googleCloudStorage(String text) {
        return invalid(
                "Google Cloud Storage works only through its S3 interface, which is untested: it"
                        + " allows only one writer, and no --store-time",
                "put an HMAC key into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and use --store %s --s3-endpoint https://storage.googleapis.com --s3-region auto; see docs/guide/stores.md"
                        .formatted(text.replaceFirst("gs", "s3")));
    }

    static boolean hasControlCharacter(String text) {
        return text.chars().anyMatch(Character::isISOControl);
    }

    static OperatorException invalid(String problem, String remedy) {
        return ErrorCode.USAGE.error(problem, Remedy.check(remedy));
    }
}
