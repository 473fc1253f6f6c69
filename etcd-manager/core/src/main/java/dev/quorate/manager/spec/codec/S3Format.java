package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.BOOLEAN;
import static dev.quorate.manager.spec.codec.ValueType.parsed;
import static dev.quorate.manager.spec.codec.ValueType.text;
import static dev.quorate.manager.spec.codec.ValueType.unambiguous;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3AddressParser;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/// Declares the key `s3` of a backup store.
final class S3Format {
    private static final ValueType<URI> ENDPOINT =
            parsed(S3AddressParser::endpoint, "use a URL, for example https://s3.example.com:9000")
                    .pattern("^[Hh][Tt][Tt][Pp][Ss]?://");

    private static final ValueType<String> REGION =
            text(
                            unambiguous(S3AddressParser::region),
                            "use a region name, for example eu-central-1")
                    .pattern("^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$");

    private static final ValueType<Path> CA_FILE =
            text(S3Format::caFile, "use the path of a PEM file").pattern("^/");

    private static final ValueType<String> PROFILE =
            parsed(S3AddressParser::profile, "use a profile of ~/.aws/config")
                    .pattern("^[\\w.@+=,:/-]{1,128}$");

    private static final ValueType<String> SSE =
            parsed(S3AddressParser::sse, "use AES256, aws:kms or aws:kms:dsse")
                    .pattern("^(AES256|aws:kms|aws:kms:dsse)$");

    private static final ValueType<String> KMS_KEY =
            parsed(S3AddressParser::kmsKeyId, "use a key's ID, ARN or alias")
                    .pattern("^[\\w.:/-]{1,2048}$");

    private static final ValueType<String> STORAGE_CLASS =
            parsed(S3AddressParser::storageClass, "use a storage class, for example STANDARD_IA")
                    .pattern("^[A-Z][A-Z0-9_-]{0,62}$")
                    .constraint("not: {enum: [GLACIER, DEEP_ARCHIVE]}");

    private S3Format() {}

    static StoreFormat.Options declare(Keys<StoreAddress> keys) {
        var s3 =
                keys.mapping("s3", "S3 connection settings that override the AWS defaults.")
                        .ifPresent(S3Format::ownOptions);
        Decoder<S3Options> options = options(s3);
        return new StoreFormat.Options(
                "s3",
                "s3://bucket/prefix",
                s3.mapping,
                in -> {
                    S3Options given = options.get(in);
                    return address ->
                            address instanceof S3Address bucket
                                    ? Optional.of(bucket.with(given))
                                    : Optional.empty();
                });
    }

    private static Optional<S3Options> ownOptions(StoreAddress store) {
        return store instanceof S3Address s3 && !s3.options().equals(S3Options.NONE)
                ? Optional.of(s3.options())
                : Optional.empty();
    }

    private static Decoder<S3Options> options(Keys<S3Options> keys) {
        var url = keys.keyIf("endpoint", ENDPOINT, S3Options::endpoint).optional("The S3 server.");
        var region =
                keys.keyIf("region", REGION, S3Options::region).optional("The bucket's region.");
        var pathStyle =
                keys.key("pathStyle", BOOLEAN, S3Options::pathStyle)
                        .byDefault("false", "Puts the bucket in the URL path, not the host name.");
        var caFile = keys.keyIf("caFile", CA_FILE, S3Options::caFile).optional("The CAs to trust.");
        var profile =
                keys.keyIf("profile", PROFILE, S3Options::profile).optional("The AWS profile.");
        var sse =
                keys.keyIf("sse", SSE, S3Options::sse)
                        .optional("The server-side encryption to request for new objects.");
        var kmsKey =
                keys.keyIf("kmsKeyId", KMS_KEY, S3Options::kmsKeyId)
                        .optional("The KMS key with which the server encrypts new objects.");
        var storageClass =
                keys.keyIf("storageClass", STORAGE_CLASS, S3Options::storageClass)
                        .optional("The storage class of new objects.");
        return in -> {
            var options =
                    new S3Options(
                            url.read(in),
                            region.read(in),
                            pathStyle.get(in),
                            caFile.read(in),
                            profile.read(in),
                            Optional.empty(),
                            kmsKey.read(in),
                            storageClass.read(in),
                            Optional.empty());
            try {
                return options.withSse(sse.read(in));
            } catch (OperatorException conflict) {
                sse.refuse(in, conflict.problem(), conflict.remedy().text());
                return options;
            }
        };
    }

    private static Path caFile(Scalar value) {
        var file = S3AddressParser.caFile(value.text());
        if (!file.isAbsolute()) {
            throw new InvalidValueException(
                    Excerpt.of(value.text()) + " is not an absolute path",
                    "use an absolute path, for example /etc/ssl/store-ca.pem");
        }
        return file;
    }
}
