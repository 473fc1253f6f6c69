package dev.quorate.backup.store.s3;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;

import software.amazon.awssdk.regions.Region;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Makes the address of a bucket independent of this machine's variables and AWS profiles.
public final class S3Environment {
    /// These describe a machine's network or select its credentials, so no address has them.
    private static final List<String> OF_THE_MACHINE =
            List.of(
                    "AWS_PROFILE",
                    "AWS_DEFAULT_PROFILE",
                    "AWS_ROLE_ARN",
                    "AWS_ENDPOINT_URL_STS",
                    "AWS_USE_FIPS_ENDPOINT",
                    "AWS_USE_DUALSTACK_ENDPOINT",
                    "SSL_CERT_FILE",
                    "https_proxy",
                    "HTTPS_PROXY",
                    "http_proxy",
                    "HTTP_PROXY");

    private final S3Settings settings;

    public S3Environment(S3Address address) {
        settings =
                new S3Settings(address, StoreSettings.DEFAULT, System.getenv(), AwsProfiles.own());
    }

    /// Returns the address with the endpoint, the region, the path style and the CA file that a
    /// connection would use.
    public S3Address completeAddress() {
        S3Address address = settings.address();
        Optional<Path> caFile = address.options().caFile();
        if (caFile.isEmpty() && !settings.plaintext()) {
            caFile = settings.caFile().map(found -> Path.of(found.value()).toAbsolutePath());
        }
        Optional<URI> endpoint = settings.endpoint().map(found -> URI.create(found.value()));
        return address.with(
                address.options()
                        .withServer(endpoint, region(), caFile)
                        .withPathStyle(settings.pathStyle()));
    }

    /// Names the variables that are set, and that belong to this machine.
    public List<String> unrecorded() {
        return OF_THE_MACHINE.stream().filter(name -> settings.variable(name).isPresent()).toList();
    }

    private Optional<String> region() {
        if (settings.region().isEmpty() && settings.endpoint().isEmpty()) {
            return S3Connection.instanceRegion(settings).map(Region::id);
        }
        return settings.region().map(S3Settings.Setting::value);
    }
}
