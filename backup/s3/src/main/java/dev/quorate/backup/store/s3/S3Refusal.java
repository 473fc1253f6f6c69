package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;

import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Derives the cause of a refused request from the server's answer. Servers also answer 403 for a
/// full bucket, a suspended account or a locked object, often with the code `AccessDenied`, so a
/// permission is advised only if the answer names no other cause.
///
/// @param code the S3 error code, or empty
/// @param message the server's whole message; AWS puts the cause at its end
/// @param key the full key in the bucket, or the listed prefix
record S3Refusal(
        int status,
        String code,
        String message,
        S3Operation operation,
        String key,
        S3Settings settings) {
    private static final Set<String> ACCOUNT_CODES =
            Set.of(
                    "AccountProblem",
                    "AllAccessDisabled",
                    "InvalidPayer",
                    "NotSignedUp",
                    "UserSuspended");
    private static final Pattern KMS_ACTION = Pattern.compile("perform: (kms:\\w+)");
    private static final Pattern EXPLICIT_DENY =
            Pattern.compile("explicit deny in an? ([\\w -]{1,40}? (?:policy|boundary))");
    private static final Pattern NO_ALLOW =
            Pattern.compile("because no ([\\w -]{1,40}? (?:policy|boundary)) allows");

    /// The kind of a refusal, and what to do about it.
    record Advice(ErrorCode code, Remedy remedy) {}

    boolean isDenial() {
        return status == 401 || status == 403;
    }

    String resource() {
        return bucket() + (operation.onBucket() ? "" : "/" + key);
    }

    Advice advice() {
        // They answer every upload with 501, unless they have already denied its session.
        if (settings.address().bucket().endsWith("--x-s3")
                || (status == 501 && says("Content Md5"))) {
            return advise(
                    "use a general purpose bucket; Quorate does not support S3 directory buckets");
        }
        if (ACCOUNT_CODES.contains(code)) {
            return advise("ask the provider why the account or the bucket is disabled");
        }
        if (says("cap exceeded|quota exceeded")) {
            return new Advice(
                    operation.writes() ? ErrorCode.STORE_FULL : ErrorCode.STORE_DENIED,
                    Remedy.check("raise the quota or the cap that the server names"));
        }
        Matcher kms = KMS_ACTION.matcher(message);
        if (kms.find()) {
            return advise(
                    "allow %s on the KMS key, in the key's policy and for these credentials"
                            .formatted(kms.group(1)));
        }
        if (code.startsWith("KMS.") || code.startsWith("kms:") || says("KMS is not configured")) {
            return advise(
                    "check that the server has the KMS key, and that the key is enabled; see also %s and %s"
                            .formatted(
                                    settings.option("--s3-kms-key-id", "kmsKeyId"), sseOption()));
        }
        if (says("object lock|WORM protected|retention policy|bucket lock")
                || code.startsWith("ObjectLocked")) {
            return advise(
                    "use a bucket that locks versions instead of names, because Quorate replaces"
                            + " and deletes objects; see docs/guide/ransomware.md");
        }
        if (code.equals("InvalidStorageClass")) {
            return advise(
                    "set %s to a class that this server has, or omit it"
                            .formatted(settings.option("--s3-storage-class", "storageClass")));
        }
        if (status == 413 || code.equals("EntityTooLarge")) {
            return advise(
                    "raise the request size limit of the server, or of the proxy in front of it, to"
                            + " at least 64 MiB");
        }
        if (isDenial()) {
            return ofDenial();
        }
        return ofUnknownAnswer();
    }

    private Advice ofUnknownAnswer() {
        String bucket = settings.address().bucket();
        // The server then takes a request for the bucket for a request for an object.
        Optional<String> withBucket =
                settings.endpoint()
                        .map(S3Settings.Setting::value)
                        .filter(url -> URI.create(url).getPath().endsWith("/" + bucket));
        if (withBucket.isPresent() && operation.onBucket()) {
            String url = withBucket.get();
            return advise(
                    "the endpoint ends in the bucket's name: set %s to %s"
                            .formatted(
                                    settings.endpointOrigin(),
                                    url.substring(0, url.lastIndexOf('/'))));
        }
        if (code.isEmpty()) {
            return advise(
                    "the cause is unknown, and the answer has no S3 error code: check %s, and any gateway in front of the server"
                            .formatted(settings.endpointOrigin()));
        }
        return advise(
                "the cause is unknown: look up the server's error code in the provider's"
                        + " documentation");
    }

    private Advice ofDenial() {
        if (code.isEmpty() && operation != S3Operation.HEAD) {
            return advise(
                    "the answer is not an S3 error: check %s, and any firewall or gateway in front of the server"
                            .formatted(settings.endpointOrigin()));
        }
        if (status == 401) {
            return new Advice(
                    ErrorCode.STORE_LOGIN_FAILED,
                    Remedy.check("check that the credentials are valid for this server"));
        }
        if (!code.isEmpty() && !code.equals("AccessDenied")) {
            return advise("look up the server's error code in the provider's documentation");
        }
        Matcher deny = EXPLICIT_DENY.matcher(message);
        if (deny.find()) {
            return orEncrypt(
                    "meet the conditions of the Deny statement in the %s, or change it; it overrides every permission"
                            .formatted(deny.group(1)));
        }
        String grant = "grant %s on %s".formatted(operation.permission(), resource());
        Matcher policy = NO_ALLOW.matcher(message);
        if (policy.find()) {
            grant += " in the " + policy.group(1);
        }
        if (operation == S3Operation.GET || operation == S3Operation.HEAD) {
            grant +=
                    ", and s3:ListBucket on %s; without it, S3 reports a missing object as denied"
                            .formatted(bucket());
        }
        return orEncrypt(grant);
    }

    /// Returns the advice, and for a write also suggests server-side encryption. No server says
    /// which condition of a policy has failed. For writes, the usual one is the encryption header.
    private Advice orEncrypt(String sentence) {
        if (operation != S3Operation.PUT) {
            return advise(sentence);
        }
        return new Advice(
                ErrorCode.STORE_DENIED,
                Remedy.check(sentence)
                        .or(
                                Remedy.check(
                                        "if the policy demands server-side encryption, set %s to match it"
                                                .formatted(sseOption()))));
    }

    private Advice advise(String sentence) {
        return new Advice(
                isDenial() ? ErrorCode.STORE_DENIED : ErrorCode.STORE_FAILED,
                Remedy.check(sentence));
    }

    /// Returns whether the server's message matches one of the phrases. Each phrase has a space, so
    /// that it never matches the name of a bucket, an object or a user.
    private boolean says(String phrases) {
        return Pattern.compile(phrases, Pattern.CASE_INSENSITIVE).matcher(message).find();
    }

    private String sseOption() {
        return settings.option("--s3-sse", "sse");
    }

    private String bucket() {
        return "arn:aws:s3:::" + settings.address().bucket();
    }
}
