package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;

/// This module's tests run without any plug-in.
class MissingStoreTest {
    @Test
    void refusesAnAddressWhosePlugInIsMissing() {
        assertThatThrownBy(() -> Stores.open(StoreAddress.parse("s3://backups/etcd")))
                .isInstanceOf(OperatorException.class)
                .hasMessageContainingAll(
                        "s3://backups/etcd", "does not include that kind of store");
    }
}
