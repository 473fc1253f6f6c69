package dev.quorate.manager.spec.value;

import static dev.quorate.manager.spec.value.StoreAddressParser.hasControlCharacter;
import static dev.quorate.manager.spec.value.StoreAddressParser.invalid;

import dev.quorate.Text;

import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/// Parses and validates S3 addresses and their options.
public final class S3AddressParser {
    static final String SCHEME = "s3://";

    /// Names both settings, because addresses come from the command line and from specs.
    static final String ENDPOINT_SETTING = "--s3-endpoint or spec.backup.s3.endpoint";

    /// Allows the names of Ceph, Google Cloud Storage and old AWS buckets. The store has the last
    /// word. The SDK puts a bucket that is not a DNS label in the path of a request.
    private static final Pattern BUCKET = Pattern.compile("\\w[\\w.-]{2,254}");

    /// A bucket of one of Ceph's tenants. Digits after the colon are a port, and anything with
    /// capital letters may be a secret key.
    private static final Pattern TENANT_BUCKET =
            Pattern.compile("\\w{0,255}:(?!\\d+$)[a-z0-9][a-z0-9._-]{2,254}");

    private static final Pattern IP_LIKE = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");

    private static final EndpointParser ENDPOINTS =
            new EndpointParser("S3", "https://s3.example.com:9000");

    private S3AddressParser() {}

    /// See [EndpointParser#parse].
    public static URI endpoint(String text) {
        return ENDPOINTS.parse(text);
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
                algorithm,
                "AES256|aws:kms|aws:kms:dsse",
                "server-side encryption",
                "use AES256, aws:kms or aws:kms:dsse");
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

    static StoreAddress address(String text, Map<String, String> settings) {
        var rest = text.substring(SCHEME.length());
        var slash = rest.indexOf('/');
        var bucket = slash < 0 ? rest : rest.substring(0, slash);
        checkBucket(text, bucket);
        String prefix = StoreAddressParser.prefix(text, slash < 0 ? "" : rest.substring(slash + 1));
        return new S3Address(bucket, prefix, S3Options.fromSettings(settings));
    }

    private static void checkBucket(String text, String bucket) {
        if (bucket.isEmpty()) {
            throw invalid(
                    "the store address %s has no bucket".formatted(text),
                    StoreAddressParser.EXPECTED);
        }
        // The slash that ends the bucket may be part of a password.
        if (TENANT_BUCKET.matcher(bucket).matches() && !text.contains("@")) {
            return;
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
}
