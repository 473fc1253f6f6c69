package dev.quorate.backup.store.s3;

import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Selects one source of credentials, in the order of the AWS CLI. The SDK's default chain would
/// call STS without the proxy and the CAs, and would use the instance role after a role has failed.
///
/// @param connection opens the STS clients, which only a role needs
record S3Credentials(S3Settings settings, S3Connection connection) {
    private static final String TOKEN_FILE = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private static final String SESSION = "quorate";

    /// Returns whether the settings have a source other than the role of an instance, which only a
    /// request could show.
    static boolean areGiven(S3Settings settings) {
        if (settings.namesProfile()) {
            return settings.profiles().profile(settings.profile()).isPresent();
        }
        return hasKeys(settings)
                || hasToken(settings)
                || hasProfile(settings)
                || settings.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI").isPresent()
                || settings.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").isPresent();
    }

    /// Names the source for error messages. Empty if none is configured, so that only a container
    /// or instance role remains.
    Optional<String> origin() {
        if (hasKeys(settings)) {
            return Optional.of("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        if (hasToken(settings)) {
            return Optional.of("AWS_ROLE_ARN and " + TOKEN_FILE);
        }
        if (hasProfile(settings)) {
            return Optional.of("the AWS profile \"%s\"".formatted(settings.profile()));
        }
        return Optional.empty();
    }

    AwsCredentialsProvider open() {
        var keys = settings.store().keys();
        if (keys.isPresent()) {
            return StaticCredentialsProvider.create(
                    AwsBasicCredentials.create(
                            keys.get().accessKeyId(), keys.get().secretAccessKey()));
        }
        if (hasKeys(settings)) {
            return hasKeysInProperties()
                    ? SystemPropertyCredentialsProvider.create()
                    : keysInVariables();
        }
        if (hasToken(settings)) {
            return webIdentity(
                    requireVariable("AWS_ROLE_ARN"),
                    settings.variable(TOKEN_FILE).orElseThrow(),
                    settings.variable("AWS_ROLE_SESSION_NAME").orElse(SESSION));
        }
        if (hasProfile(settings)) {
            return profile(settings.profile(), new HashSet<>());
        }
        settings.checkRoleUrls();
        return DefaultCredentialsProvider.builder().build();
    }

    private static boolean hasKeys(S3Settings settings) {
        return settings.store().keys().isPresent()
                || (!settings.namesProfile()
                        && (settings.variable("AWS_ACCESS_KEY_ID").isPresent()
                                || hasKeysInProperties()));
    }

    private static boolean hasKeysInProperties() {
        return !System.getProperty(SdkSystemSetting.AWS_ACCESS_KEY_ID.property(), "").isEmpty();
    }

    private AwsCredentialsProvider keysInVariables() {
        return fixed(
                requireVariable("AWS_ACCESS_KEY_ID").strip(),
                requireVariable("AWS_SECRET_ACCESS_KEY").strip(),
                settings.variable("AWS_SESSION_TOKEN").orElse("").strip());
    }

    private String requireVariable(String name) {
        return settings.variable(name)
                .orElseThrow(() -> new IllegalStateException(name + " is not set"));
    }

    /// @param token empty for long-term keys
    private static AwsCredentialsProvider fixed(String key, String secret, String token) {
        return StaticCredentialsProvider.create(
                token.isEmpty()
                        ? AwsBasicCredentials.create(key, secret)
                        : AwsSessionCredentials.create(key, secret, token));
    }

    private static boolean hasToken(S3Settings settings) {
        return !settings.namesProfile()
                && settings.variable(TOKEN_FILE).isPresent()
                && settings.property(settings.profile(), "role_arn").isEmpty();
    }

    /// Returns whether the credentials must come from a profile. A profile may hold only a region.
    /// A profile that is named but missing is an error. The profile of an address never falls back
    /// to the credentials of another store.
    private static boolean hasProfile(S3Settings settings) {
        var name = settings.profile();
        if (settings.namesProfile()) {
            return true;
        }
        return settings.profiles().profile(name).isEmpty()
                ? !name.equals("default")
                : Stream.of("role_arn", "aws_access_key_id", "credential_process", "sso_account_id")
                        .anyMatch(key -> settings.property(name, key).isPresent());
    }

    private AwsCredentialsProvider profile(String name, Set<String> visited) {
        var profile =
                settings.profiles()
                        .profile(name)
                        .orElseThrow(() ->
                                new IllegalStateException(
                                        "the profile \"%s\" does not exist".formatted(name)));
        var role = profile.property("role_arn");
        var key = profile.property("aws_access_key_id");
        // A profile that has keys may be the source of its own role.
        if (role.isPresent() && key.isPresent() && !visited.isEmpty()) {
            var secret = profile.property("aws_secret_access_key").orElse("");
            return fixed(key.get(), secret, profile.property("aws_session_token").orElse(""));
        }
        if (role.isEmpty()) {
            return ProfileCredentialsProvider.builder()
                    .profileFile(settings.profiles())
                    .profileName(name)
                    .build();
        }
        if (!visited.add(name)) {
            throw new IllegalStateException(
                    "source_profile leads back to the profile \"%s\"".formatted(name));
        }
        var session = profile.property("role_session_name").orElse(SESSION);
        var token = profile.property("web_identity_token_file");
        if (token.isPresent()) {
            return webIdentity(role.get(), token.get(), session);
        }
        if (profile.property("credential_source").isPresent()) {
            settings.checkRoleUrls();
        }
        var source =
                profile.property("source_profile")
                        .map(other -> profile(other, visited))
                        .orElseGet(() ->
                                switch (profile.property("credential_source").orElse("")) {
                                    case "Ec2InstanceMetadata" ->
                                            InstanceProfileCredentialsProvider.create();
                                    case "EcsContainer" -> ContainerCredentialsProvider.create();
                                    case "Environment" -> keysInVariables();
                                    default ->
                                            throw new IllegalStateException(
                                                    "role_arn needs source_profile,"
                                                            + " credential_source or"
                                                            + " web_identity_token_file");
                                });
        return StsAssumeRoleCredentialsProvider.builder()
                .stsClient(connection.sts(source))
                .refreshRequest(request ->
                        request.roleArn(role.get())
                                .roleSessionName(session)
                                .externalId(profile.property("external_id").orElse(null))
                                .durationSeconds(
                                        profile.property("duration_seconds")
                                                .map(Integer::valueOf)
                                                .orElse(null)))
                .build();
    }

    private AwsCredentialsProvider webIdentity(String role, String tokenFile, String session) {
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(connection.sts(AnonymousCredentialsProvider.create()))
                .roleArn(role)
                .roleSessionName(session)
                .webIdentityTokenFile(Path.of(tokenFile))
                .build();
    }
}
