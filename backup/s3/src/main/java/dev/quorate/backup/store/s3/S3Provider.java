package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Supplies the stores in S3-compatible buckets.
public final class S3Provider implements StoreProvider {
    private static final String SESSION_TOKEN = "AWS_SESSION_TOKEN";

    @Override
    public Class<? extends StoreAddress> addressType() {
        return S3Address.class;
    }

    @Override
    public BackupStore open(StoreAddress address, StoreSettings settings) {
        var s3 = (S3Address) address;
        if (s3.time().isPresent()) {
            return new PastS3Store(s3, s3.time().get(), settings);
        }
        return new S3Store(s3, settings);
    }

    @Override
    public S3Address complete(StoreAddress address) {
        return new S3Environment((S3Address) address).completeAddress();
    }

    @Override
    public S3Address complete(StoreAddress address, StoreAddress stored) {
        S3Options before = ((S3Address) stored).options();
        S3Address completed = complete(address);
        Optional<URI> endpoint = completed.options().endpoint();
        if (endpoint.equals(before.endpoint())) {
            return completed.withDefaults(before);
        }
        if (endpoint.isEmpty()) {
            // The region and the CAs of this environment are meant for AWS.
            return ((S3Address) address).withDefaults(before);
        }
        return completed;
    }

    @Override
    public StoreAddress updating(StoreAddress stored, StoreAddress given) {
        S3Options before = ((S3Address) stored).options();
        S3Address completed = complete(((S3Address) given).connectingAs(before), stored);
        if (completed.options().endpoint().equals(before.endpoint())) {
            return completed.writingAs(before);
        }
        return complete(given);
    }

    @Override
    public List<String> prerequisites(StoreAddress address) {
        S3Address s3 = complete(address);
        var needed = new ArrayList<String>();
        needed.add(
                s3.options()
                        .profile()
                        .map("the credentials of the AWS profile \"%s\""::formatted)
                        .orElse("credentials such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"));
        s3.options().caFile().ifPresent(file -> needed.add("a copy of " + file));
        List<String> unrecorded = new S3Environment(s3).unrecorded();
        if (!unrecorded.isEmpty()) {
            needed.add("possibly its own " + String.join(" and ", unrecorded));
        }
        return needed;
    }

    @Override
    public boolean readsVariable(String name) {
        return name.matches("AWS_\\w+");
    }

    @Override
    public boolean usesVariables(StoreAddress address) {
        return ((S3Address) address).options().profile().isEmpty();
    }

    @Override
    public Set<String> replacedVariables(Map<String, String> saved, Map<String, String> added) {
        if (added.containsKey("AWS_ACCESS_KEY_ID")) {
            return Set.of(SESSION_TOKEN);
        }
        // The saved key may be the only copy, so it is not removed.
        for (String choice : List.of("AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_ROLE_ARN")) {
            boolean changed =
                    added.containsKey(choice) && !added.get(choice).equals(saved.get(choice));
            if (changed && saved.containsKey("AWS_ACCESS_KEY_ID")) {
                throw ErrorCode.CONFIG_INVALID.error(
                        "the daemon's saved access key would take precedence over " + choice,
                        "Nothing was changed.",
                        Remedy.check(
                                        "unset %s, or remove AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from /etc/quorate/store.env"
                                                .formatted(choice))
                                .then(Remedy.RETRY));
            }
        }
        return Set.of();
    }

    @Override
    public boolean expires(String variable, String value) {
        return variable.equals(SESSION_TOKEN);
    }

    /// Returns the address with each encryption header. A denial does not say that a policy demands
    /// one. The header is never added automatically, because it overrides the bucket's default
    /// encryption.
    @Override
    public List<WriteVariant> writeVariants(StoreAddress address) {
        var s3 = (S3Address) address;
        if (s3.options().kmsKeyId().isPresent()) {
            return List.of();
        }
        return List.of(withHeader(s3, "AES256"), withHeader(s3, "aws:kms"));
    }

    private static WriteVariant withHeader(S3Address s3, String algorithm) {
        return new WriteVariant(
                s3.with(s3.options().withSse(Optional.of(algorithm))),
                "the bucket accepts writes with the header x-amz-server-side-encryption: "
                        + algorithm,
                Remedy.check(
                        "use --s3-sse %s, or set s3.sse to %s for this store in the spec"
                                .formatted(algorithm, algorithm)));
    }

    @Override
    public Remedy enableProtection(StoreAddress address) {
        S3Address s3 = complete(address);
        var bucket = new ArrayList<>(List.of("--bucket", s3.bucket()));
        s3.options()
                .endpoint()
                .ifPresent(url -> bucket.addAll(List.of("--endpoint-url", url.toString())));
        s3.options()
                .caFile()
                .ifPresent(file -> bucket.addAll(List.of("--ca-bundle", file.toString())));
        return Remedy.check(
                        "as the bucket's administrator, enable Object Lock; see"
                                + " docs/guide/ransomware.md")
                .then(
                        Remedy.shell("aws s3api put-bucket-versioning")
                                .withAll(bucket)
                                .with("--versioning-configuration", "Status=Enabled")
                                .comment(
                                        "AWS advises 15 minutes without writes afterward, because"
                                                + " new objects can be missing at first"))
                .then(
                        Remedy.shell("aws s3api put-object-lock-configuration")
                                .withAll(bucket)
                                .with(
                                        "--object-lock-configuration",
                                        "ObjectLockEnabled=Enabled,Rule={DefaultRetention={Mode=COMPLIANCE,Days=30}}")
                                .comment("cannot be undone: each new object is kept for 30 days"));
    }

    @Override
    public Remedy protectionUnknown() {
        return Remedy.check(
                "check the credentials, and grant s3:GetBucketVersioning and"
                        + " s3:GetBucketObjectLockConfiguration");
    }
}
