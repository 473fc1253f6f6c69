package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.BOOLEAN;
import static dev.quorate.manager.spec.codec.ValueType.parsed;
import static dev.quorate.manager.spec.codec.ValueType.text;
import static dev.quorate.manager.spec.codec.ValueType.unambiguous;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddress.Options;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/// Declares the keys `store` and `s3` of the primary and the secondary backup store.
final class StoreFormat {
    private static final String BUCKET = "use s3://bucket/prefix";
    private static final ValueType<StoreAddress> ADDRESS =
            parsed(
                            StoreAddress::parse,
                            "use file:///srv/backups or s3://bucket/prefix, or omit the field")
                    .pattern("^(file:///|s3://)");
    private static final ValueType<URI> ENDPOINT =
            parsed(
                            StoreAddressParser::endpoint,
                            "use a scheme, host and port, for example https://s3.example.com:9000")
                    .pattern("^[Hh][Tt][Tt][Pp][Ss]?://");
    private static final ValueType<String> REGION =
            text(
                            unambiguous(StoreAddressParser::region),
                            "use a region name, for example eu-central-1")
                    .pattern("^[A-Za-z0-9][A-Za-z0-9-]{0,62}$");
    private static final ValueType<Path> CA_FILE =
            text(StoreFormat::caFile, "use the path of a PEM file").pattern("^/");
    private static final ValueType<String> PROFILE =
            parsed(StoreAddressParser::profile, "use a profile of ~/.aws/config")
                    .pattern("^[\\w.@+=,:/-]{1,128}$");
    private static final ValueType<String> SSE =
            parsed(StoreAddressParser::sse, "use AES256 or aws:kms").pattern("^(AES256|aws:kms)$");
    private static final ValueType<String> KMS_KEY =
            parsed(StoreAddressParser::kmsKeyId, "use a key's ID, ARN or alias")
                    .pattern("^[\\w.:/-]{1,2048}$");
    private static final ValueType<String> STORAGE_CLASS =
            parsed(StoreAddressParser::storageClass, "use a storage class, for example STANDARD_IA")
                    .pattern("^[A-Z][A-Z0-9_-]{0,62}$")
                    .constraint("not: {enum: [GLACIER, DEEP_ARCHIVE]}");

    private StoreFormat() {}

    static Decoder<Optional<StoreAddress>> required(Keys<StoreAddress> keys) {
        var store = declare(keys.constraint("required: [store]"));
        return in -> {
            keys.mapping
                    .section(in)
                    .filter(section -> !section.has("store") && !section.has("s3"))
                    .ifPresent(section -> section.refuse("store", "is required", BUCKET));
            return store.get(in);
        };
    }

    static Decoder<Optional<StoreAddress>> declare(Keys<StoreAddress> keys) {
        var store = keys.key("store", ADDRESS, all -> all).optional("A directory or an S3 prefix.");
        var s3 =
                keys.constraint("dependentRequired: {s3: [store]}")
                        .mapping("s3", "S3 connection settings that override the AWS defaults.")
                        .ifPresent(StoreFormat::ownOptions);
        var settings = options(s3);
        return in -> {
            var options = s3.mapping.section(in).map(settings::get);
            var address = store.read(in);
            if (options.isEmpty()) {
                return address;
            } else if (address.orElse(null) instanceof StoreAddress.S3(var bucket, var prefix, _)) {
                return Optional.of(new StoreAddress.S3(bucket, prefix, options.get()));
            } else if (address.isPresent()) {
                s3.mapping.refuse(
                        in,
                        "is set, but the store is a directory",
                        "remove s3, or set store: s3://bucket/prefix");
            } else if (!store.has(in)) {
                store.refuse(in, "is required when s3 is set", BUCKET);
            }
            return address;
        };
    }

    private static Optional<Options> ownOptions(StoreAddress store) {
        return store instanceof StoreAddress.S3 s3 && !s3.options().equals(Options.NONE)
                ? Optional.of(s3.options())
                : Optional.empty();
    }

    private static Decoder<Options> options(Keys<Options> keys) {
        var url = keys.keyIf("endpoint", ENDPOINT, Options::endpoint).optional("The S3 server.");
        var region = keys.keyIf("region", REGION, Options::region).optional("The bucket's region.");
        var pathStyle =
                keys.key("pathStyle", BOOLEAN, Options::pathStyle)
                        .byDefault("false", "Puts the bucket in the URL path, not the host name.");
        var caFile = keys.keyIf("caFile", CA_FILE, Options::caFile).optional("The CAs to trust.");
        var profile = keys.keyIf("profile", PROFILE, Options::profile).optional("The AWS profile.");
        var sse =
                keys.keyIf("sse", SSE, Options::sse)
                        .optional("The server-side encryption to request for new objects.");
        var kmsKey =
                keys.keyIf("kmsKeyId", KMS_KEY, Options::kmsKeyId)
                        .optional("The KMS key with which the server encrypts new objects.");
        var storageClass =
                keys.keyIf("storageClass", STORAGE_CLASS, Options::storageClass)
                        .optional("The storage class of new objects.");
        return in -> {
            var options =
                    new Options(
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
        var file = StoreAddressParser.caFile(value.text());
        if (!file.isAbsolute()) {
            throw new InvalidValueException(
                    Excerpt.of(value.text()) + " is not an absolute path",
                    "use an absolute path, for example /etc/ssl/store-ca.pem");
        }
        return file;
    }
}
