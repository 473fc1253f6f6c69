package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3AddressParser;
import dev.quorate.net.Urls;

import software.amazon.awssdk.profiles.ProfileFile;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// The connection settings of a store and the origin of each. A flag or the spec takes precedence
/// over a variable, and a variable over the AWS profile, unless the address names the profile.
///
/// Each value must be one that a spec may contain, so a connection never uses a setting that the
/// spec and the recovery kit cannot record.
record S3Settings(
        S3Address address,
        StoreSettings store,
        Map<String, String> variables,
        ProfileFile profiles) {
    private static final int PORT_MAX = 65_535;

    /// A value and the name of the flag, field or variable that holds it.
    record Setting(String value, String origin) {}

    /// @throws OperatorException if the URL is invalid or contains a user or password
    Optional<Setting> endpoint() {
        return endpointOf("s3", address.options().endpoint())
                .map(found -> recordable(found, S3AddressParser::endpoint));
    }

    /// Returns a setting as a spec would have it.
    ///
    /// @throws OperatorException if a spec must not contain the value
    private static Setting recordable(Setting setting, Function<String, ?> parser) {
        try {
            return new Setting(parser.apply(setting.value().strip()).toString(), setting.origin());
        } catch (OperatorException invalid) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use %s: %s".formatted(setting.origin(), invalid.problem()),
                    "Nothing was read or written.",
                    invalid.remedy());
        }
    }

    /// Returns the URL of STS, unless that is AWS's. It throws as [#endpoint] does.
    Optional<URI> stsEndpoint() {
        return endpointOf("sts", Optional.empty()).map(S3Settings::requireUrl);
    }

    /// Checks the URLs that provide the role of a container or an instance. It throws as
    /// [#endpoint] does.
    void checkRoleUrls() {
        Stream.of(
                        variableSetting("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
                        variableSetting("AWS_EC2_METADATA_SERVICE_ENDPOINT")
                                .or(() -> inProfile("ec2_metadata_service_endpoint")))
                .flatMap(Optional::stream)
                .forEach(S3Settings::requireUrl);
    }

    private Optional<Setting> endpointOf(String service, Optional<URI> given) {
        Optional<Setting> found =
                find(
                        given,
                        "--s3-endpoint",
                        "endpoint",
                        profileEndpoint(service),
                        "AWS_ENDPOINT_URL_" + service.toUpperCase(Locale.ROOT),
                        "AWS_ENDPOINT_URL");
        if (found.isPresent() && requireUrl(found.get()).getRawQuery() != null) {
            throw invalidUrl(found.get(), "must not contain a query");
        }
        return found;
    }

    /// Searches in the order of the SDK's `AwsClientEndpointProvider`.
    private Optional<Setting> profileEndpoint(String service) {
        String key = service + ".endpoint_url";
        return property(profile(), "services")
                .flatMap(name -> profiles.getSection("services", name))
                .flatMap(section -> section.property(key))
                .map(value ->
                        new Setting(
                                value,
                                "%s in the services of the AWS profile \"%s\""
                                        .formatted(key, profile())))
                .or(() -> inProfile(key))
                .or(() -> inProfile("endpoint_url"));
    }

    /// Parses an HTTP or HTTPS URL, and rejects one with credentials. The SDK's errors repeat a
    /// URL, so the SDK must never see one that may contain a password.
    private static URI requireUrl(Setting setting) {
        if (setting.value().contains("@")) {
            throw invalidUrl(setting, "must not contain a user or password");
        }
        try {
            var url = new URI(setting.value().strip());
            if (Urls.hasHost(url)
                    && Urls.port(url) <= PORT_MAX
                    && url.getRawFragment() == null
                    && url.toString().matches("(?i)https?://.*")) {
                return url;
            }
        } catch (URISyntaxException _) {
            // The exception's message repeats the URL.
        }
        throw invalidUrl(setting, "is not an http or https URL");
    }

    private static OperatorException invalidUrl(Setting setting, String problem) {
        return ErrorCode.CONFIG_INVALID.error(
                setting.origin() + " " + problem,
                "Nothing was read or written.",
                Remedy.check(
                        "set %s to a URL such as https://HOST:PORT; keys belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                                .formatted(setting.origin())));
    }

    Optional<Setting> region() {
        return find(
                        address.options().region(),
                        "--s3-region",
                        "region",
                        inProfile("region"),
                        "AWS_REGION",
                        "AWS_DEFAULT_REGION")
                .map(found -> recordable(found, S3AddressParser::region));
    }

    Optional<Setting> caFile() {
        return find(
                        address.options().caFile().map(Path::toString),
                        "--s3-ca",
                        "caFile",
                        inProfile("ca_bundle"),
                        "AWS_CA_BUNDLE")
                .map(found -> recordable(found, S3AddressParser::caFile));
    }

    /// Names the origin of the endpoint, or where to set it.
    String endpointOrigin() {
        return endpoint().map(Setting::origin).orElse(option("--s3-endpoint", "endpoint"));
    }

    String regionOrigin() {
        return originOr(region(), option("--s3-region", "region"));
    }

    String caOrigin() {
        return originOr(caFile(), option("--s3-ca", "caFile"));
    }

    /// Names the origin of a setting, and the option as an alternative, because other programs may
    /// depend on the variable or the profile.
    private static String originOr(Optional<Setting> setting, String option) {
        return setting.map(Setting::origin)
                .filter(origin -> !origin.equals(option))
                .map(origin -> origin + " or " + option)
                .orElse(option);
    }

    /// Names the flag, or the field if the address is from a spec.
    String option(String flag, String field) {
        return store.specOf()
                .map(cluster -> "spec.backup.s3.%s of cluster \"%s\"".formatted(field, cluster))
                .orElse(flag);
    }

    boolean pathStyle() {
        Optional<String> style =
                property(profile(), "s3.addressing_style")
                        .or(() -> property(profile(), "addressing_style"));
        return address.options().pathStyle() || style.equals(Optional.of("path"));
    }

    boolean plaintext() {
        return endpoint().filter(url -> url.value().startsWith("http:")).isPresent();
    }

    String profile() {
        return chosenProfile().orElse("default");
    }

    /// Returns the profile that the address or a variable names, in the order of the AWS CLI 2.
    Optional<String> chosenProfile() {
        return address.options()
                .profile()
                .or(() -> variable("AWS_PROFILE"))
                .or(() -> variable("AWS_DEFAULT_PROFILE"));
    }

    boolean namesProfile() {
        return address.options().profile().isPresent();
    }

    Optional<String> property(String profile, String name) {
        return profiles.profile(profile).flatMap(found -> found.property(name));
    }

    Optional<String> variable(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
    }

    private Optional<Setting> variableSetting(String name) {
        return variable(name).map(value -> new Setting(value, name));
    }

    private Optional<Setting> inProfile(String property) {
        return property(profile(), property)
                .map(value ->
                        new Setting(
                                value,
                                "%s of the AWS profile \"%s\"".formatted(property, profile())));
    }

    private Optional<Setting> find(
            Optional<?> given,
            String flag,
            String field,
            Optional<Setting> inProfile,
            String... names) {
        if (given.isPresent() && store.specOf().isEmpty()) {
            // S3Environment may have copied the value into the address.
            Optional<Setting> source = find(Optional.empty(), flag, field, inProfile, names);
            if (source.isPresent() && source.get().value().equals(given.get().toString())) {
                return source;
            }
        }
        var found = given.map(value -> new Setting(value.toString(), option(flag, field)));
        if (namesProfile()) {
            found = found.or(() -> inProfile);
        }
        for (var name : names) {
            found = found.or(() -> variableSetting(name));
        }
        return found.or(() -> inProfile);
    }
}
