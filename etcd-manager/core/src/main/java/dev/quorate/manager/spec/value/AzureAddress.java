package dev.quorate.manager.spec.value;

import static dev.quorate.manager.spec.value.StoreAddressParser.invalid;

import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// A prefix in a container of Azure Blob Storage.
///
/// @param prefix without leading or trailing slashes; empty for the whole container
/// @param endpoint the URL of the account's Blob service; empty in Azure's public cloud
public record AzureAddress(String account, String container, String prefix, Optional<URI> endpoint)
        implements StoreAddress {
    private static final String SCHEME = "azure://";
    private static final String EXPECTED = "use azure://ACCOUNT/CONTAINER/PREFIX";

    private static final Pattern ACCOUNT = Pattern.compile("[a-z0-9]{3,24}");
    private static final Pattern CONTAINER = Pattern.compile("(?=.{3,63}$)[a-z0-9]+(-[a-z0-9]+)*");

    private static final EndpointParser ENDPOINTS =
            new EndpointParser("Azure", "https://ACCOUNT.blob.core.usgovcloudapi.net");

    /// Drops the endpoint of the public cloud, so that one account has one [#id].
    public AzureAddress {
        endpoint = endpoint.filter(url -> !url.equals(publicEndpoint(account)));
    }

    static AzureAddress fromSettings(String text, Map<String, String> settings) {
        String[] parts = text.substring(SCHEME.length()).split("/", 3);
        // The address is not repeated, because this place may have a key.
        if (!ACCOUNT.matcher(parts[0]).matches()) {
            throw invalid(
                    "the store address has no valid storage account",
                    EXPECTED + "; an account has 3 to 24 lowercase letters and digits");
        }
        if (parts.length < 2 || parts[1].isEmpty()) {
            throw invalid("the store address %s has no container".formatted(text), EXPECTED);
        }
        if (!CONTAINER.matcher(parts[1]).matches()) {
            throw invalid(
                    "'%s' in %s is not a valid container name".formatted(parts[1], text),
                    "use 3 to 63 lowercase letters, digits and single hyphens");
        }
        return new AzureAddress(
                parts[0],
                parts[1],
                StoreAddressParser.prefix(text, parts.length < 3 ? "" : parts[2]),
                Optional.ofNullable(settings.get("azure-endpoint"))
                        .map(AzureAddress::parseEndpoint));
    }

    /// @throws dev.quorate.OperatorException (bad input) if the URL is invalid
    public static URI parseEndpoint(String text) {
        return ENDPOINTS.parse(text);
    }

    private static URI publicEndpoint(String account) {
        return URI.create("https://%s.blob.core.windows.net".formatted(account));
    }

    /// Returns the URL of the account's Blob service.
    public URI serviceUrl() {
        return endpoint.orElseGet(() -> publicEndpoint(account));
    }

    public AzureAddress at(URI url) {
        return new AzureAddress(account, container, prefix, Optional.of(url));
    }

    @Override
    public String toString() {
        return SCHEME + account + "/" + container + (prefix.isEmpty() ? "" : "/" + prefix);
    }

    @Override
    public String id() {
        return this + endpoint.map(server -> " at " + server).orElse("");
    }

    @Override
    public List<String> arguments() {
        var arguments = new ArrayList<>(List.of("--store", toString()));
        endpoint.ifPresent(url -> arguments.addAll(List.of("--azure-endpoint", url.toString())));
        return arguments;
    }

    @Override
    public Optional<Path> directory() {
        return Optional.empty();
    }

    @Override
    public boolean isRemotePlaintext() {
        return EndpointParser.isRemotePlaintext(serviceUrl());
    }

    @Override
    public Optional<Bucket> inBucket() {
        return Optional.of(new Bucket(account + "/" + container, endpoint));
    }

    /// Azure records no time for a deletion, so a past listing would have pruned backups and
    /// released holds again.
    @Override
    public StoreAddress asOf(Optional<Instant> time) {
        if (time.isPresent()) {
            throw StoreAddressParser.withoutVersions(
                    this, "Quorate cannot read the versions of Azure Blob Storage");
        }
        return this;
    }
}
