package dev.quorate.backup.store.s3;

import dev.quorate.ErrorText;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.io.UserText;

import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;
import software.amazon.awssdk.utils.UserHomeDirectoryUtils;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Selects one source of credentials, in the order of the AWS CLI. Any setting of a source selects
/// it, even if the others are missing, and the source is then used or refused. The SDK's default
/// chain would call STS without the proxy and the CAs, and would try the next source after a
/// failure.
///
/// @param connection opens the STS clients, which only a role needs
record S3Credentials(S3Settings settings, S3Connection connection) {
    static final String CONTAINER_ROLE = "the container's role in AWS_CONTAINER_*";

    private static final String TOKEN_FILE = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private static final String SESSION = "quorate";

    /// The last two are the names that some SDKs accept.
    private static final String KEY_VARIABLES =
            "AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|ACCESS_KEY|SECRET_KEY)";

    /// The settings of a profile that select no credentials. Any other one may, because AWS keeps
    /// adding kinds of logins. A name with a dot is a setting of one service, and
    /// `credential_source` means nothing without a role.
    private static final Pattern UNRELATED_SETTING =
            Pattern.compile(
                    String.join(
                            "|",
                            "region|output|services|ca_bundle|retry_mode|defaults_mode",
                            "parameter_validation|api_versions|sdk_ua_app_id|aws_account_id",
                            "auth_scheme_preference|sigv4a_signing_region_set|toolkit_artifact_guid",
                            "credential_source|signature_version|addressing_style|max_.*|multipart_.*",
                            "(cli|csm|ec2|imds|metadata_service|s3|sts|tcp|use|disable|request|response)_.*",
                            ".*endpoint.*",
                            ".+\\..+"));

    /// Signals a profile whose credentials only the AWS CLI can obtain.
    static final class UnsupportedProfileException extends RuntimeException {
        private static final long serialVersionUID = 1;

        UnsupportedProfileException(String message) {
            super(message);
        }
    }

    private enum Source {
        KEYS,
        WEB_IDENTITY,
        PROFILE,
        CONTAINER,
        INSTANCE
    }

    private static Source sourceOf(S3Settings settings) {
        if (settings.store().keys().isPresent()) {
            return Source.KEYS;
        }
        if (settings.namesProfile()) {
            return Source.PROFILE;
        }
        if (hasVariable(settings, KEY_VARIABLES) || hasKeysInProperties()) {
            return Source.KEYS;
        }
        // The AWS CLI ignores a role without an access token, which pipelines often export beside a
        // profile.
        boolean webIdentity =
                hasVariable(settings, TOKEN_FILE)
                        || (hasVariable(settings, "AWS_ROLE_ARN") && !hasProfile(settings));
        if (webIdentity && settings.property(settings.profile(), "role_arn").isEmpty()) {
            return Source.WEB_IDENTITY;
        }
        if (hasProfile(settings)) {
            return Source.PROFILE;
        }
        if (hasVariable(settings, "AWS_CONTAINER_(CREDENTIALS|AUTHORIZATION)_.*")) {
            return Source.CONTAINER;
        }
        return Source.INSTANCE;
    }

    private static boolean hasVariable(S3Settings settings, String names) {
        return settings.variables().keySet().stream()
                .anyMatch(name -> name.matches(names) && settings.variable(name).isPresent());
    }

    /// Returns whether the settings have a source other than the role of an instance, which only a
    /// request could show.
    static boolean areGiven(S3Settings settings) {
        if (settings.namesProfile()) {
            return settings.profiles().profile(settings.profile()).isPresent();
        }
        return sourceOf(settings) != Source.INSTANCE;
    }

    /// Names the source for error messages. Empty if none is configured, so that only the
    /// instance's role remains.
    Optional<String> origin() {
        return switch (sourceOf(settings)) {
            case KEYS -> Optional.of("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
            case WEB_IDENTITY -> Optional.of("AWS_ROLE_ARN and " + TOKEN_FILE);
            case PROFILE -> Optional.of("the AWS profile \"%s\"".formatted(settings.profile()));
            case CONTAINER -> Optional.of(CONTAINER_ROLE);
            case INSTANCE -> Optional.empty();
        };
    }

    AwsCredentialsProvider open() {
        return switch (sourceOf(settings)) {
            case KEYS -> keys();
            case WEB_IDENTITY ->
                    webIdentity(
                            requireVariable("AWS_ROLE_ARN"),
                            requireVariable(TOKEN_FILE),
                            settings.variable("AWS_ROLE_SESSION_NAME").orElse(SESSION));
            case PROFILE -> profile(settings.profile(), new HashSet<>());
            case CONTAINER -> {
                settings.checkRoleUrls();
                yield ContainerCredentialsProvider.create();
            }
            case INSTANCE -> {
                settings.checkRoleUrls();
                yield instanceRole();
            }
        };
    }

    /// Returns the advice for an [UnsupportedProfileException].
    static Remedy exportRemedy(S3Settings settings) {
        if (settings.namesProfile()) {
            // The variables do not count for a store that names its profile.
            return Remedy.check(
                    "set %s to a profile that has keys, role_arn or credential_process"
                            .formatted(settings.option("--s3-profile", "profile")));
        }
        return Remedy.shell(
                        "eval \"$(aws configure export-credentials --format env --profile %s)\""
                                .formatted(ShellText.quoted(settings.profile())))
                .or(
                        Remedy.check(
                                "remove the setting from the profile, if it selects no"
                                        + " credentials"));
    }

    private AwsCredentialsProvider keys() {
        Optional<S3Keys> given = settings.store().keys();
        if (given.isPresent()) {
            return fixed(given.get().accessKeyId(), given.get().secretAccessKey(), "");
        }
        return hasKeysInProperties()
                ? SystemPropertyCredentialsProvider.create()
                : keysInVariables();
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

    /// Returns whether the credentials must come from a profile, which may also hold only settings
    /// such as a region. A chosen profile or file that cannot be found is an error.
    private static boolean hasProfile(S3Settings settings) {
        Optional<Profile> profile = settings.profiles().profile(settings.profile());
        if (profile.isPresent() && !loginSettings(profile.get()).isEmpty()) {
            return true;
        }
        return (profile.isEmpty() && settings.chosenProfile().isPresent())
                || unreadableFile(settings).isPresent();
    }

    private static List<String> loginSettings(Profile profile) {
        // The value of a service's name is its settings, on the following lines.
        return profile.properties().entrySet().stream()
                .filter(setting ->
                        !setting.getValue().isBlank() && !setting.getValue().startsWith("\n"))
                .map(Map.Entry::getKey)
                .filter(name -> !UNRELATED_SETTING.matcher(name).matches())
                .sorted()
                .toList();
    }

    /// Describes a file of profiles that the SDK has silently skipped.
    private static Optional<String> unreadableFile(S3Settings settings) {
        for (String variable : List.of("AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE")) {
            Optional<String> file = settings.variable(variable);
            if (file.isPresent() && !Files.isReadable(expandHome(file.get()))) {
                return Optional.of(
                        "cannot read %s, which %s names".formatted(file.get(), variable));
            }
        }
        return AwsProfiles.files().stream()
                .filter(file -> Files.exists(file) && !Files.isReadable(file))
                .map(file -> "cannot read " + file)
                .findFirst();
    }

    private static Path expandHome(String file) {
        if (file.startsWith("~/")) {
            return Path.of(UserHomeDirectoryUtils.userHomeDirectory(), file.substring(2));
        }
        return Path.of(file);
    }

    /// Returns the credentials of a profile without a role.
    private AwsCredentialsProvider keysOrProcess(Profile profile) {
        List<String> logins = loginSettings(profile);
        if (logins.contains("aws_access_key_id") || logins.contains("credential_process")) {
            // The SDK would prefer these logins to the keys.
            List<String> preferred =
                    logins.stream().filter(name -> name.matches("(sso|login)_.*")).toList();
            if (!preferred.isEmpty()) {
                throw new UnsupportedProfileException(
                        "Quorate cannot log in with %s, which the profile \"%s\" has beside other credentials"
                                .formatted(String.join(", ", preferred), profile.name()));
            }
            return ProfileCredentialsProvider.builder()
                    .profileFile(settings.profiles())
                    .profileName(profile.name())
                    .build();
        }
        if (logins.isEmpty()) {
            throw new IllegalStateException(
                    unreadableFile(settings)
                            .orElse(
                                    "the profile \"%s\" has no credentials"
                                            .formatted(profile.name())));
        }
        throw new UnsupportedProfileException(
                "Quorate cannot log in with %s; the profile \"%s\" needs aws_access_key_id, role_arn or credential_process"
                        .formatted(String.join(", ", logins), profile.name()));
    }

    private AwsCredentialsProvider profile(String name, Set<String> visited) {
        var profile =
                settings.profiles()
                        .profile(name)
                        .orElseThrow(() ->
                                new IllegalStateException(
                                        unreadableFile(settings)
                                                .orElse(
                                                        "the profile \"%s\" does not exist"
                                                                .formatted(name))));
        var role = profile.property("role_arn");
        var key = profile.property("aws_access_key_id");
        // A profile that has keys may be the source of its own role.
        if (role.isPresent() && key.isPresent() && !visited.isEmpty()) {
            var secret = profile.property("aws_secret_access_key").orElse("");
            return fixed(key.get(), secret, profile.property("aws_session_token").orElse(""));
        }
        if (role.isEmpty()) {
            return keysOrProcess(profile);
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
                                    case "Ec2InstanceMetadata" -> instanceRole();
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

    private AwsCredentialsProvider instanceRole() {
        return InstanceProfileCredentialsProvider.builder()
                .profileFile(settings.profiles())
                .profileName(settings.profile())
                .build();
    }

    /// Reads the token for each request, because its issuer replaces the file.
    private AwsCredentialsProvider webIdentity(String role, String tokenFile, String session) {
        return StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
                .stsClient(connection.sts(AnonymousCredentialsProvider.create()))
                .refreshRequest(() ->
                        AssumeRoleWithWebIdentityRequest.builder()
                                .roleArn(role)
                                .roleSessionName(session)
                                .webIdentityToken(token(Path.of(tokenFile)))
                                .build())
                .build();
    }

    static String token(Path file) {
        try {
            return UserText.read(file).strip();
        } catch (IOException e) {
            throw new IllegalStateException("cannot read the token: " + ErrorText.of(e));
        }
    }
}
