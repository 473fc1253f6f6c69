package dev.quorate.backup.store;

import dev.quorate.Remedy;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.List;
import java.util.Map;
import java.util.Set;

/// Supplies one kind of backup store, like a backend factory in restic. `Stores` finds it, and
/// passes it only addresses of its [#addressType].
public interface StoreProvider {
    /// Other settings with which a store may accept a write that it has denied.
    ///
    /// @param finding is added to the denial if that write succeeds
    record WriteVariant(StoreAddress address, String finding, Remedy remedy) {}

    Class<? extends StoreAddress> addressType();

    /// Opens a store without contacting it.
    BackupStore open(StoreAddress address, StoreSettings settings);

    /// Adds the settings that the environment supplies, except credentials.
    StoreAddress complete(StoreAddress address);

    /// Completes the address of a bucket that is already in use. It keeps the stored settings that
    /// neither the address nor the environment replaces, unless one of them names another server.
    ///
    /// @param stored an address of the same bucket
    StoreAddress complete(StoreAddress address, StoreAddress stored);

    /// Completes an address from the command line. On the same server, it keeps every option that
    /// it omits.
    ///
    /// @param stored an address of the same bucket
    StoreAddress updating(StoreAddress stored, StoreAddress given);

    /// Names what another machine needs to read a store, besides its complete address.
    List<String> prerequisites(StoreAddress address);

    /// Returns whether an environment variable has credentials or settings for this kind of store.
    boolean readsVariable(String name);

    /// Returns whether a store takes its credentials from those variables.
    default boolean usesVariables(StoreAddress address) {
        return true;
    }

    /// Returns the saved variables that new ones make obsolete, because they would take precedence
    /// or belong to the old credentials.
    default Set<String> replacedVariables(Map<String, String> saved, Map<String, String> added) {
        return Set.of();
    }

    /// Returns whether a variable has credentials that expire.
    default boolean expires(String variable, String value) {
        return false;
    }

    /// Returns the provider's name for the feature that prevents deletions.
    default String lockName() {
        return "Object Lock";
    }

    /// Returns the settings to try after a denied write, in order to explain the denial.
    List<WriteVariant> writeVariants(StoreAddress address);

    /// Returns the way to find out whether a store keeps deleted objects.
    Remedy protectionUnknown();

    /// Returns the way to make a store keep deleted objects, if there is one.
    Remedy enableProtection(StoreAddress address);
}
