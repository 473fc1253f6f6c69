package dev.quorate.manager.spec.value;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// The S3 settings that override the AWS defaults.
///
/// @param endpoint scheme, host, port and an optional path
/// @param pathStyle true to put the bucket in the URL path instead of the host name
/// @param caFile a PEM file of CA certificates to trust instead of the system's
/// @param profile the AWS profile, which takes precedence over the `AWS_*` variables
/// @param sse the value of `x-amz-server-side-encryption` for new objects
/// @param kmsKeyId the KMS key with which the server encrypts new objects
/// @param storageClass the storage class of new objects
/// @param time see [StoreAddress#time]; never part of a spec
public record S3Options(
        Optional<URI> endpoint,
        Optional<String> region,
        boolean pathStyle,
        Optional<Path> caFile,
        Optional<String> profile,
        Optional<String> sse,
        Optional<String> kmsKeyId,
        Optional<String> storageClass,
        Optional<Instant> time) {
    public static final S3Options NONE =
            new S3Options(Optional.empty(), Optional.empty(), false, Optional.empty());

    public S3Options {
        if (kmsKeyId.isPresent() && sse.equals(Optional.of("AES256"))) {
            throw ErrorCode.USAGE.error(
                    "the server-side encryption AES256 cannot use a KMS key",
                    Remedy.check("use aws:kms, or remove the KMS key"));
        }
    }

    public S3Options(
            Optional<URI> endpoint,
            Optional<String> region,
            boolean pathStyle,
            Optional<Path> caFile) {
        this(
                endpoint,
                region,
                pathStyle,
                caFile,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /// Validates and sets the profile and the settings of new objects.
    ///
    /// @throws OperatorException (bad input) if a value is invalid
    public S3Options with(
            Optional<String> profile, Optional<String> kmsKeyId, Optional<String> storageClass) {
        return new S3Options(
                endpoint,
                region,
                pathStyle,
                caFile,
                profile.map(S3AddressParser::profile),
                sse,
                kmsKeyId.map(S3AddressParser::kmsKeyId),
                storageClass.map(S3AddressParser::storageClass),
                time);
    }

    /// Validates and sets the server-side encryption of new objects.
    ///
    /// @throws OperatorException (bad input) if the value is invalid
    public S3Options withSse(Optional<String> algorithm) {
        return new S3Options(
                endpoint,
                region,
                pathStyle,
                caFile,
                profile,
                algorithm.map(S3AddressParser::sse),
                kmsKeyId,
                storageClass,
                time);
    }

    /// Replaces the settings that locate the server.
    public S3Options withServer(
            Optional<URI> endpoint, Optional<String> region, Optional<Path> caFile) {
        return new S3Options(
                endpoint, region, pathStyle, caFile, profile, sse, kmsKeyId, storageClass, time);
    }

    public S3Options withPathStyle(boolean pathStyle) {
        return new S3Options(
                endpoint, region, pathStyle, caFile, profile, sse, kmsKeyId, storageClass, time);
    }

    /// Returns true if traffic to the store leaves this machine without TLS.
    public boolean isRemotePlaintext() {
        return endpoint.filter(EndpointParser::isRemotePlaintext).isPresent();
    }

    /// Validates user input. Empty strings are rejected rather than treated as unset.
    ///
    /// @throws OperatorException (bad input) if a value is invalid
    public static S3Options parse(
            Optional<String> endpoint,
            Optional<String> region,
            boolean pathStyle,
            Optional<String> caFile) {
        return new S3Options(
                endpoint.map(S3AddressParser::endpoint),
                region.map(S3AddressParser::region),
                pathStyle,
                caFile.map(S3AddressParser::caFile));
    }

    /// Parses the result of [StoreAddress#settings].
    static S3Options fromSettings(Map<String, String> settings) {
        Function<String, Optional<String>> value = name -> Optional.ofNullable(settings.get(name));
        return parse(
                        value.apply("s3-endpoint"),
                        value.apply("s3-region"),
                        settings.containsKey("s3-path-style"),
                        value.apply("s3-ca"))
                .with(
                        value.apply("s3-profile"),
                        value.apply("s3-kms-key-id"),
                        value.apply("s3-storage-class"))
                .withSse(value.apply("s3-sse"));
    }

    /// Parses an address of any kind, which was given together with these options.
    ///
    /// @throws OperatorException (bad input) if the address is invalid, or cannot have the options
    public StoreAddress address(String text) {
        StoreAddress address = StoreAddress.parse(text);
        if (address instanceof S3Address s3) {
            return s3.with(this);
        }
        if (!equals(NONE)) {
            throw StoreAddressParser.foreignOptions(address, "s3");
        }
        return address;
    }
}
