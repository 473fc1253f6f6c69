package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;

/// Checks whether the buckets of all clusters keep objects that are deleted or overwritten.
final class StoreCheck {
    private static final StoreSettings SETTINGS =
            StoreSettings.DEFAULT.withRetries(1, Duration.ofSeconds(10));
    private static final String EXPECTED = "versioned, locked";

    private StoreCheck() {}

    static List<CheckResult> run(Clusters clusters) {
        var buckets = new LinkedHashMap<String, CheckResult>();
        try {
            for (var spec :
                    Files.isDirectory(clusters.stateRoot())
                            ? clusters.registry().specs()
                            : List.<ClusterSpec>of()) {
                if (spec.backup().store().orElse(null) instanceof StoreAddress.S3 store) {
                    buckets.computeIfAbsent(
                            store.bucket() + store.options().endpoint(), _ -> check(store));
                }
            }
        } catch (OperatorException | IOException _) {
            // Doctor also runs with a state that is unusable, which other checks and commands
            // report.
        }
        return List.copyOf(buckets.values());
    }

    private static CheckResult check(StoreAddress.S3 address) {
        var name = "bucket " + address.bucket();
        try (var store = Stores.open(address, SETTINGS)) {
            var found = store.protection();
            if (found.level() == StoreProtection.Level.LOCKED) {
                return CheckResult.ok(name, found.text(), EXPECTED);
            }
            return new CheckResult(
                    name,
                    CheckStatus.WARNING,
                    found.text(),
                    EXPECTED,
                    found.level() == StoreProtection.Level.UNKNOWN
                            ? Remedy.check(
                                    "check the credentials, and grant"
                                            + " s3:GetBucketVersioning and"
                                            + " s3:GetBucketObjectLockConfiguration")
                            : Remedy.check(
                                    "enable Object Lock with a default retention; see"
                                            + " docs/guide/ransomware.md"));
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
