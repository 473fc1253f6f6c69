package dev.quorate.app.backup;

import dev.quorate.manager.spec.value.StoreAddress;

/// Says which backup store to open.
public sealed interface StoreChoice {
    StoreChoice CONFIGURED = new Configured();

    /// The store in the cluster's spec, or else the one in the state directory.
    record Configured() implements StoreChoice {}

    /// Another store, such as the secondary one or the one of `--store`.
    record Given(StoreAddress address) implements StoreChoice {}

    static StoreChoice of(StoreAddress address) {
        return new Given(address);
    }
}
