package dev.quorate.manager.spec.value;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.spec.value.StoreAddress.Directory;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Parses and validates the address of a backup store, by its scheme.
public final class StoreAddressParser {
    static final String FILE_SCHEME = "file://";

    /// The syntax of one kind of address.
    ///
    /// @param start what every valid address begins with, for the JSON Schema
    private record Scheme(
            String prefix, String start, String example, Function<String, StoreAddress> parser) {}

    private static final List<Scheme> SCHEMES =
            List.of(
                    new Scheme(FILE_SCHEME, "file:///", "file:///dir", text -> directory(text)),
                    new Scheme(
                            S3AddressParser.SCHEME,
                            "s3://",
                            "s3://bucket/prefix",
                            text -> S3AddressParser.address(text)));

    static final String EXPECTED =
            "use " + String.join(" or ", SCHEMES.stream().map(Scheme::example).toList());

    private static final Pattern PERCENT_ENCODED = Pattern.compile("%[0-9A-Fa-f]{2}");

    private StoreAddressParser() {}

    /// Returns the regular expression for the beginning of a valid address.
    public static String pattern() {
        return "^(" + String.join("|", SCHEMES.stream().map(Scheme::start).toList()) + ")";
    }

    /// Returns whether a printed address has the scheme of a store that is not a directory.
    public static boolean isRemote(String text) {
        return !text.startsWith(FILE_SCHEME)
                && SCHEMES.stream().anyMatch(scheme -> text.startsWith(scheme.prefix()));
    }

    static StoreAddress address(String text) {
        if (hasControlCharacter(text) || !text.equals(text.strip())) {
            throw invalid(
                    "the store address '%s' contains control characters, or leading or trailing spaces"
                            .formatted(Text.printable(text)),
                    EXPECTED);
        }
        for (Scheme scheme : SCHEMES) {
            if (text.startsWith(scheme.prefix())) {
                return scheme.parser().apply(text);
            }
        }
        throw unknownScheme(text);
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

    static void checkSegments(String text, String path) {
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

    static boolean hasControlCharacter(String text) {
        return text.chars().anyMatch(Character::isISOControl);
    }

    static OperatorException invalid(String problem, String remedy) {
        return ErrorCode.USAGE.error(problem, Remedy.check(remedy));
    }
}
