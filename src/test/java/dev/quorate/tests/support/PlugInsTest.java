package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

/// Tests the plug-ins of the distribution, which only this module has on its class path.
class PlugInsTest {
    /// Fails for a new kind of address until it has an example here, a scheme and a provider.
    @Test
    void everyKindOfAddressHasASchemeAndAProvider() {
        List<StoreAddress> examples =
                Stream.of("file:///srv/backups", "s3://backups/etcd", "azure://acme/backups/etcd")
                        .map(StoreAddress::parse)
                        .toList();

        assertThat(examples)
                .<Class<?>>extracting(StoreAddress::getClass)
                .containsExactlyInAnyOrder(StoreAddress.class.getPermittedSubclasses());
        assertThat(examples)
                .allSatisfy(address ->
                        assertThat(Stores.provider(address).addressType())
                                .isEqualTo(address.getClass()));
    }
}
