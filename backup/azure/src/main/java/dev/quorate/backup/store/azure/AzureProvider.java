package dev.quorate.backup.store.azure;

import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.AzureAddress;
import dev.quorate.manager.spec.value.StoreAddress;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Supplies the stores in Azure Blob Storage. Only [#open] loads classes of the SDK.
public final class AzureProvider implements StoreProvider {
    @Override
    public Class<? extends StoreAddress> addressType() {
        return AzureAddress.class;
    }

    @Override
    public BackupStore open(StoreAddress address, StoreSettings settings) {
        return new AzureStore((AzureAddress) address, settings, System.getenv());
    }

    @Override
    public StoreAddress complete(StoreAddress address) {
        return complete(address, address);
    }

    @Override
    public StoreAddress complete(StoreAddress address, StoreAddress stored) {
        var azure = (AzureAddress) address;
        Optional<URI> endpoint =
                azure.endpoint()
                        .or(() -> new AzureVariables(System.getenv()).endpointFor(azure.account()))
                        .or(((AzureAddress) stored)::endpoint);
        return endpoint.map(azure::at).orElse(azure);
    }

    @Override
    public StoreAddress updating(StoreAddress stored, StoreAddress given) {
        return complete(given, stored);
    }

    @Override
    public List<String> prerequisites(StoreAddress address) {
        return List.of(
                "credentials such as %s or %s".formatted(AzureVariables.KEY, AzureVariables.SAS));
    }

    @Override
    public boolean readsVariable(String name) {
        return AzureVariables.NAMES.contains(name);
    }

    @Override
    public Set<String> replacedVariables(Map<String, String> saved, Map<String, String> added) {
        return new AzureVariables(added).replacedIn(new AzureVariables(saved));
    }

    @Override
    public boolean expires(String variable, String value) {
        return variable.equals(AzureVariables.SAS)
                || (variable.equals(AzureVariables.CONNECTION_STRING)
                        && ConnectionString.parse(value).sas().isPresent());
    }

    @Override
    public String lockName() {
        return "soft delete";
    }

    @Override
    public List<WriteVariant> writeVariants(StoreAddress address) {
        return List.of();
    }

    /// Only Azure's management API shows these settings.
    @Override
    public Remedy protectionUnknown() {
        return Remedy.check(
                "Quorate cannot read this from Azure; check the account's blob versioning and"
                        + " soft delete, see docs/guide/azure.md");
    }

    @Override
    public Remedy enableProtection(StoreAddress address) {
        return protectionUnknown();
    }
}
