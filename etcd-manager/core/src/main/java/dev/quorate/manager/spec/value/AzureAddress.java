package dev.quorate.manager.spec.value;

import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A prefix in a container of Azure Blob Storage.
///
/// @param prefix without leading or trailing slashes; empty for the whole container
/// @param endpoint the URL of the account's Blob service; empty in Azure's public cloud
public record AzureAddress(String account, String container, String prefix, Optional<URI> endpoint)
        implements StoreAddress {
    static final String SCHEME = "azure://";

    /// Drops the endpoint of the public cloud, so that one account has one [#id].
    public AzureAddress {
        endpoint = endpoint.filter(url -> !url.equals(publicEndpoint(account)));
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
