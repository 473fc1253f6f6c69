package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.parsed;

import dev.quorate.manager.spec.value.AzureAddress;
import dev.quorate.manager.spec.value.AzureAddressParser;
import dev.quorate.manager.spec.value.StoreAddress;

import java.net.URI;
import java.util.Optional;

/// Declares the key `azure` of a backup store.
final class AzureFormat {
    private static final ValueType<URI> ENDPOINT =
            parsed(
                            AzureAddressParser::endpoint,
                            "use a URL, for example https://ACCOUNT.blob.core.usgovcloudapi.net")
                    .pattern("^[Hh][Tt][Tt][Pp][Ss]?://");

    private AzureFormat() {}

    static StoreFormat.Options declare(Keys<StoreAddress> keys) {
        var azure =
                keys.mapping("azure", "Connection settings for Azure Blob Storage.")
                        .ifPresent(AzureFormat::withEndpoint);
        var endpoint =
                azure.keyIf("endpoint", ENDPOINT, AzureAddress::endpoint)
                        .optional(
                                "The URL of the account's Blob service, outside Azure's public"
                                        + " cloud.");
        return new StoreFormat.Options(
                "azure",
                "azure://account/container/prefix",
                azure.mapping,
                in -> {
                    Optional<URI> url = endpoint.read(in);
                    return address ->
                            address instanceof AzureAddress container
                                    ? Optional.of(url.map(container::at).orElse(container))
                                    : Optional.empty();
                });
    }

    private static Optional<AzureAddress> withEndpoint(StoreAddress store) {
        return store instanceof AzureAddress azure && azure.endpoint().isPresent()
                ? Optional.of(azure)
                : Optional.empty();
    }
}
