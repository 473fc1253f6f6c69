package dev.quorate.tests.local.store;

import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreContract;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Runs the store contract against a real S3 server.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3StoreIT implements StoreContract {
    private final S3Server server;
    private int testNumber;

    S3StoreIT() throws IOException {
        server = S3Server.shared();
    }

    @BeforeAll
    void makeBucket() throws IOException {
        server.createBucket("contract");
    }

    @BeforeEach
    void useNewPrefix() {
        testNumber++;
    }

    @Override
    public StoreAddress address() {
        var options =
                new S3Options(
                        Optional.of(server.endpoint()), Optional.empty(), true, Optional.empty());
        return new S3Address("contract", "team/place-" + testNumber, options);
    }

    @Override
    public StoreSettings settings() {
        return new StoreSettings(
                Optional.of(new S3Keys(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY)),
                PART,
                4,
                5,
                Duration.ofSeconds(30),
                Duration.ofMinutes(1),
                Duration.ofHours(24),
                Optional.empty(),
                Optional.empty());
    }

    @Override
    public int raceRounds() {
        return 3;
    }
}
