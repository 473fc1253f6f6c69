package dev.quorate.manager.spec.value;

import static dev.quorate.manager.spec.value.StoreAddressParser.checkSegments;
import static dev.quorate.manager.spec.value.StoreAddressParser.hasControlCharacter;
import static dev.quorate.manager.spec.value.StoreAddressParser.invalid;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.net.Urls;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;

/// Parses and validates S3 addresses and their options.
public final class S3AddressParser {
    static final String SCHEME = "s3://";

    /// S3 limits keys to 1,024 bytes. The other half is reserved for object names below the prefix.
    private static final int PREFIX_BYTES_MAX = 512;

    private static final int PORT_MAX = 65_535;

    /// Names both settings, because addresses come from the command line and from specs.
    static final String ENDPOINT_SETTING = "--s3-endpoint or spec.backup.s3.endpoint";

    /// Allows the names of Ceph, Google Cloud Storage and old AWS buckets. The store has the last
    /// word. The SDK puts a bucket that is not a DNS label in the path of a request.
    private static final Pattern BUCKET = Pattern.compile("\\w[\\w.-]{2,254}");

    private static final Pattern IP_LIKE = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9._=/-]+");

    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");

    private static final Pattern METADATA_SERVICE =
            Pattern.compile("169\\.254(\\.\\d{1,3}){2}|\\[fe80:.*|\\[fd00:ec2::254]");

    private S3AddressParser() {}

    /// Returns the URL without a trailing slash, so that one server has one spelling.
    public static URI endpoint(String text) {
        var uri = endpointUri(text);
        var scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
        if (!scheme.equals("https") && !scheme.equals("http")) {
            throw invalidEndpoint("does not start with https:// or http://");
        }
        // Do not echo the text: it may contain a password.
        if (uri.getRawUserInfo() != null || text.contains("@")) {
            throw invalidEndpoint("must not contain a user or password");
        }
        if (!Urls.hasHost(uri)) {
            throw invalidEndpoint("has no host");
        }
        if (Urls.port(uri) == 0 || Urls.port(uri) > PORT_MAX) {
            throw invalidEndpoint("has the invalid port %d".formatted(Urls.port(uri)));
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw invalidEndpoint("must not contain a query or fragment");
        }
        if (METADATA_SERVICE.matcher(Urls.host(uri)).matches()) {
            throw invalidEndpoint("is the address of a cloud metadata service");
        }
        String path = uri.getRawPath().replaceFirst("/+$", "");
        return URI.create(scheme + "://" + uri.getRawAuthority() + path);
    }

    private static URI endpointUri(String text) {
        try {
            return new URI(text);
        } catch (URISyntaxException e) {
            // Omit the cause: its message repeats the text, which may contain a password.
            throw invalidEndpoint("is not a valid URL");
        }
    }

    private static OperatorException invalidEndpoint(String what) {
        return invalid(
                "the S3 endpoint " + what,
                "use only a scheme, host, port and path, for example https://s3.example.com:9000");
    }

    public static String region(String region) {
        if (!REGION.matcher(region).matches()) {
            throw invalid(
                    "'%s' is not a valid region name".formatted(Text.printable(region)),
                    "use letters, digits, hyphens, underscores and dots, for example eu-central-1");
        }
        return region;
    }

    public static Path caFile(String file) {
        if (file.isBlank() || hasControlCharacter(file)) {
            throw invalid(
                    "the CA file '%s' is not a valid path".formatted(Text.printable(file)),
                    "use the path of a PEM file, for example /etc/ssl/store-ca.pem");
        }
        return Path.of(file);
    }

    public static String profile(String name) {
        return matching(
                name, "[\\w.@+=,:/-]{1,128}", "profile name", "use a profile of ~/.aws/config");
    }

    public static String kmsKeyId(String id) {
        return matching(id, "[\\w.:/-]{1,2048}", "KMS key", "use a key's ID, ARN or alias");
    }

    public static String sse(String algorithm) {
        return matching(
                algorithm, "AES256|aws:kms", "server-side encryption", "use AES256 or aws:kms");
    }

    /// Rejects the archive classes, whose objects cannot be read without a restore request.
    public static String storageClass(String name) {
        return matching(
                name,
                "(?!GLACIER$|DEEP_ARCHIVE$)[A-Z][A-Z0-9_-]{0,62}",
                "storage class for backups",
                "use a class that can be read immediately, for example STANDARD_IA");
    }

    private static String matching(String text, String pattern, String what, String remedy) {
        if (!text.matches(pattern)) {
            throw invalid("'%s' is not a valid %s".formatted(Text.printable(text), what), remedy);
        }
        return text;
    }

    static StoreAddress address(String text) {
        var rest = text.substring(SCHEME.length());
        var slash = rest.indexOf('/');
        var bucket = slash < 0 ? rest : rest.substring(0, slash);
        checkBucket(text, bucket);
        var prefix = slash < 0 ? "" : rest.substring(slash + 1);
        var trimmed = prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
        if (!prefix.isEmpty()) {
            checkSegments(text, trimmed);
            checkPrefix(text, trimmed);
        }
        return new S3Address(bucket, trimmed, S3Options.NONE);
    }

    private static void checkBucket(String text, String bucket) {
        if (bucket.isEmpty()) {
            throw invalid(
                    "the store address %s has no bucket".formatted(text),
                    StoreAddressParser.EXPECTED);
        }
        if (bucket.contains("@") || bucket.contains(":")) {
            throw invalid(
                    "the store address has credentials or a port in place of the bucket",
                    "use s3://BUCKET/PREFIX, set the server with %s, and set the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                            .formatted(ENDPOINT_SETTING));
        }
        if (IP_LIKE.matcher(bucket).matches()) {
            throw invalid(
                    "the bucket name %s in %s looks like an IP address".formatted(bucket, text),
                    "use s3://BUCKET/PREFIX, and set the server (http://%s) with %s"
                            .formatted(bucket, ENDPOINT_SETTING));
        }
        if (!BUCKET.matcher(bucket).matches() || bucket.contains("..")) {
            throw invalid(
                    "'%s' in %s is not a valid bucket name".formatted(bucket, text),
                    "use 3 to 255 letters, digits, dots, hyphens and underscores, and do not start"
                            + " with a dot or hyphen");
        }
    }

    private static void checkPrefix(String text, String prefix) {
        if (!PREFIX.matcher(prefix).matches()) {
            throw invalid(
                    "the prefix of %s contains characters that are not portable across S3 stores"
                            .formatted(text),
                    "use only letters, digits and . _ - =");
        }
        if (prefix.length() > PREFIX_BYTES_MAX) {
            throw invalid(
                    "the prefix of the store address is too long (%d bytes)"
                            .formatted(prefix.length()),
                    "use at most %d bytes".formatted(PREFIX_BYTES_MAX));
        }
    }
}
