package dev.quorate.backup.store;

import java.util.Optional;

/// Gives a store the keys of a test server instead of the environment's credentials.
public final class TestStoreSettings {
    private TestStoreSettings() {}

    public static StoreSettings withKeys(StoreSettings settings, S3Keys chosen) {
        return new StoreSettings(
                Optional.of(chosen),
                settings.partBytes(),
                settings.partsInFlight(),
                settings.attempts(),
                settings.attemptTimeout(),
                settings.callTimeout(),
                settings.abandonedAfter(),
                settings.specOf(),
                settings.saved());
    }
}
