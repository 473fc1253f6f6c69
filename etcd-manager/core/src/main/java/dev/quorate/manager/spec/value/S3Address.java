package dev.quorate.manager.spec.value;

import dev.quorate.net.Urls;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A prefix in a bucket of an S3-compatible store.
///
/// @param prefix without leading or trailing slashes; empty for the whole bucket
public record S3Address(String bucket, String prefix, S3Options options) implements StoreAddress {
    /// Takes the endpoint, the region and the CA file from `defaults` if this address omits them.
    public S3Address withDefaults(S3Options defaults) {
        return new S3Address(
                bucket,
                prefix,
                options.withServer(
                        options.endpoint().or(defaults::endpoint),
                        options.region().or(defaults::region),
                        options.caFile().or(defaults::caFile)));
    }

    /// Takes the settings for new objects from `earlier` if this address omits them.
    public S3Address writingAs(S3Options earlier) {
        Optional<String> sse = options.sse().or(earlier::sse);
        Optional<String> kmsKeyId = options.kmsKeyId().or(earlier::kmsKeyId);
        if (kmsKeyId.isPresent() && sse.equals(Optional.of("AES256"))) {
            // This address has chosen the other kind of encryption.
            sse = options.sse();
            kmsKeyId = options.kmsKeyId();
        }
        return new S3Address(
                bucket,
                prefix,
                new S3Options(
                        options.endpoint(),
                        options.region(),
                        options.pathStyle(),
                        options.caFile(),
                        options.profile(),
                        sse,
                        kmsKeyId,
                        options.storageClass().or(earlier::storageClass),
                        options.time()));
    }

    /// Takes the path style and the profile from `earlier` if this address omits them.
    public S3Address connectingAs(S3Options earlier) {
        return new S3Address(
                bucket,
                prefix,
                new S3Options(
                        options.endpoint(),
                        options.region(),
                        options.pathStyle() || earlier.pathStyle(),
                        options.caFile(),
                        options.profile().or(earlier::profile),
                        options.sse(),
                        options.kmsKeyId(),
                        options.storageClass(),
                        options.time()));
    }

    @Override
    public String id() {
        return this
                + options.endpoint().map(server -> " at " + server).orElse("")
                + time().map(time -> " as of " + time).orElse("");
    }

    @Override
    public Optional<Instant> time() {
        return options.time();
    }

    /// Google Cloud Storage lists generations instead of version IDs.
    @Override
    public boolean canReadVersions() {
        return options.endpoint()
                .filter(url -> Urls.host(url).endsWith(".googleapis.com"))
                .isEmpty();
    }

    @Override
    public StoreAddress asOf(Optional<Instant> time) {
        if (time.isPresent() && !canReadVersions()) {
            throw StoreAddressParser.withoutVersions(
                    this, "Quorate cannot read the versions of Google Cloud Storage");
        }
        return new S3Address(
                bucket,
                prefix,
                new S3Options(
                        options.endpoint(),
                        options.region(),
                        options.pathStyle(),
                        options.caFile(),
                        options.profile(),
                        options.sse(),
                        options.kmsKeyId(),
                        options.storageClass(),
                        time));
    }

    @Override
    public String toString() {
        return S3AddressParser.SCHEME + bucket + (prefix.isEmpty() ? "" : "/" + prefix);
    }

    @Override
    public List<String> arguments() {
        var arguments = new ArrayList<>(List.of("--store", toString()));
        options.endpoint()
                .ifPresent(url -> arguments.addAll(List.of("--s3-endpoint", url.toString())));
        options.region().ifPresent(region -> arguments.addAll(List.of("--s3-region", region)));
        if (options.pathStyle()) {
            arguments.add("--s3-path-style");
        }
        options.caFile().ifPresent(file -> arguments.addAll(List.of("--s3-ca", file.toString())));
        options.profile().ifPresent(name -> arguments.addAll(List.of("--s3-profile", name)));
        options.sse().ifPresent(name -> arguments.addAll(List.of("--s3-sse", name)));
        options.kmsKeyId().ifPresent(id -> arguments.addAll(List.of("--s3-kms-key-id", id)));
        options.storageClass()
                .ifPresent(name -> arguments.addAll(List.of("--s3-storage-class", name)));
        options.time()
                .ifPresent(time -> arguments.addAll(List.of("--store-time", time.toString())));
        return arguments;
    }

    @Override
    public Optional<Path> caFile() {
        return options.caFile();
    }

    @Override
    public StoreAddress withCaFile(Optional<Path> file) {
        return with(options.withServer(options.endpoint(), options.region(), file));
    }

    @Override
    public StoreAddress withPathStyle(boolean pathStyle) {
        return with(options.withPathStyle(pathStyle));
    }

    @Override
    public String accessSettings() {
        return options.region().orElse("null") + (options.pathStyle() ? " true" : " null");
    }

    @Override
    public Optional<Path> directory() {
        return Optional.empty();
    }

    @Override
    public Optional<Bucket> inBucket() {
        return Optional.of(new Bucket(bucket, options.endpoint()));
    }

    @Override
    public boolean isRemotePlaintext() {
        return options.isRemotePlaintext();
    }

    @Override
    public StoreAddress writingAs(StoreAddress earlier) {
        if (earlier instanceof S3Address other && bucket.equals(other.bucket)) {
            return writingAs(other.options);
        }
        return this;
    }

    @Override
    public StoreAddress fromAnotherMachine(FileCopier copier) throws InterruptedException {
        S3Options here = options;
        if (options.caFile().isPresent()) {
            Path copy = copier.copy(options.caFile().get());
            here = options.withServer(options.endpoint(), options.region(), Optional.of(copy));
        }
        // The profile is one in the other machine's AWS configuration.
        return with(here.with(Optional.empty(), options.kmsKeyId(), options.storageClass()));
    }

    /// Replaces all options.
    public S3Address with(S3Options other) {
        return new S3Address(bucket, prefix, other);
    }
}
