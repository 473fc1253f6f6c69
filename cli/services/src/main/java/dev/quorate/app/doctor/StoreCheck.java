package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// Checks whether the buckets of all clusters keep objects that are deleted or overwritten.
final class StoreCheck {
    private static final StoreSettings SETTINGS =
            StoreSettings.DEFAULT.withRetries(1, Duration.ofSeconds(10));
    private static final String EXPECTED = "versioned, locked";

    private StoreCheck() {}

    static List<CheckResult> run(Clusters clusters, StoreOpener stores) {
        var buckets = new LinkedHashMap<StoreAddress.Bucket, CheckResult>();
        try {
            for (var spec :
                    Files.isDirectory(clusters.stateRoot())
                            ? clusters.registry().specs()
                            : List.<ClusterSpec>of()) {
                Optional<StoreAddress> store = spec.backup().store();
                Optional<StoreAddress.Bucket> bucket = store.flatMap(StoreAddress::inBucket);
                if (bucket.isPresent() && !buckets.containsKey(bucket.get())) {
                    buckets.put(bucket.get(), check(stores, store.get(), bucket.get()));
                }
            }
        } catch (OperatorException | IOException _) {
            // Doctor also runs with a state that is unusable, which other checks and commands
            // report.
        }
        return List.copyOf(buckets.values());
    }

    static CheckResult check(StoreOpener stores, StoreAddress address, StoreAddress.Bucket bucket) {
        var name =
                StoreAddressParser.unitOf(address.toString()).orElseThrow() + " " + bucket.name();
        try (var store = stores.open(address, SETTINGS)) {
            var found = store.protection();
            if (found.level() == StoreProtection.Level.LOCKED) {
                return CheckResult.ok(name, found.text(), EXPECTED);
            }
            // No setting of such a store could end a warning.
            boolean unknowable =
                    found.level() == StoreProtection.Level.UNKNOWN && !address.canReadVersions();
            return new CheckResult(
                    name,
                    unknowable ? CheckStatus.NOTE : CheckStatus.WARNING,
                    found.text(),
                    EXPECTED,
                    found.level() == StoreProtection.Level.UNKNOWN
                            ? Stores.provider(address).protectionUnknown()
                            : Stores.provider(address).enableProtection(address));
        } catch (OperatorException | IOException failed) {
            var error = Errors.toOperatorException(failed);
            return new CheckResult(
                    name,
                    CheckStatus.WARNING,
                    "unknown: " + error.problem(),
                    EXPECTED,
                    error.remedy());
        }
    }
}
