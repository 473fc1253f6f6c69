package dev.quorate.backup.store.s3;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.StoreAddress;

import software.amazon.awssdk.profiles.ProfileFile;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// The connection settings of a store and the origin of each. A flag or the spec takes precedence
/// over a variable, and a variable over the AWS profile, unless the address names the profile.
record S3Settings(
        StoreAddress.S3 address,
        StoreSettings store,
        Map<String, String> variables,
        ProfileFile profiles) {
    /// A value and the name of the flag, field or variable that holds it.
    record Setting(String value, String origin) {}

    Optional<Setting> endpoint() {
        return find(
                address.options().endpoint(),
                "--s3-endpoint",
                "endpoint",
                "endpoint_url",
                "AWS_ENDPOINT_URL_S3",
                "AWS_ENDPOINT_URL");
    }

    Optional<Setting> region() {
        return find(
                address.options().region(),
                "--s3-region",
                "region",
                "region",
                "AWS_REGION",
                "AWS_DEFAULT_REGION");
    }

    Optional<Setting> caFile() {
        return find(
                address.options().caFile().map(Path::toString),
                "--s3-ca",
                "caFile",
                "ca_bundle",
                "AWS_CA_BUNDLE");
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

    /// Also offers the option, because other programs may depend on the variable or the profile.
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

    boolean plaintext() {
        return endpoint().filter(url -> url.value().startsWith("http:")).isPresent();
    }

    String profile() {
        return address.options().profile().or(() -> variable("AWS_PROFILE")).orElse("default");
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

    private Optional<Setting> find(
            Optional<?> given, String flag, String field, String property, String... names) {
        if (given.isPresent() && store.specOf().isEmpty()) {
            // S3Environment may have copied the value into the address.
            Optional<Setting> source = find(Optional.empty(), flag, field, property, names);
            if (source.isPresent() && source.get().value().equals(given.get().toString())) {
                return source;
            }
        }
        var found = given.map(value -> new Setting(value.toString(), option(flag, field)));
        var inProfile =
                property(profile(), property)
                        .map(value ->
                                new Setting(
                                        value,
                                        "%s of the AWS profile \"%s\""
                                                .formatted(property, profile())));
        if (namesProfile()) {
            found = found.or(() -> inProfile);
        }
        for (var name : names) {
            found = found.or(() -> variable(name).map(value -> new Setting(value, name)));
        }
        return found.or(() -> inProfile);
    }
}
