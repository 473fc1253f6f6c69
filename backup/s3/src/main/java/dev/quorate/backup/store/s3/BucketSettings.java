package dev.quorate.backup.store.s3;

import dev.quorate.Text;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreProtection.Level;

import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.S3Exception;

import java.util.Optional;

/// Reads the versioning and Object Lock settings of a bucket. Both permissions are optional.
record BucketSettings(S3Client client, String bucket) {
    StoreProtection protection() {
        try {
            var status = client.getBucketVersioning(request -> request.bucket(bucket)).status();
            if (status == BucketVersioningStatus.SUSPENDED) {
                return new StoreProtection(Level.NONE, "versioning suspended");
            }
            return status == BucketVersioningStatus.ENABLED ? lock() : StoreProtection.NONE;
        } catch (S3Exception _) {
            return StoreProtection.UNKNOWN;
        }
    }

    private StoreProtection lock() {
        var unlocked = new StoreProtection(Level.VERSIONED, "versioned, not locked");
        try {
            var response = client.getObjectLockConfiguration(request -> request.bucket(bucket));
            return Optional.ofNullable(response.objectLockConfiguration())
                    .map(ObjectLockConfiguration::rule)
                    .map(ObjectLockRule::defaultRetention)
                    .filter(retention -> retention.days() != null || retention.years() != null)
                    .map(retention ->
                            new StoreProtection(
                                    Level.LOCKED,
                                    "versioned, locked for %s%s"
                                            .formatted(
                                                    retention.years() == null
                                                                    || retention.years() == 0
                                                            ? Text.count(retention.days(), "day")
                                                            : Text.count(retention.years(), "year"),
                                                    retention.mode()
                                                                    == ObjectLockRetentionMode
                                                                            .GOVERNANCE
                                                            ? " (governance mode)"
                                                            : "")))
                    .orElse(unlocked);
        } catch (S3Exception e) {
            return e.statusCode() == 404
                    ? unlocked
                    : new StoreProtection(Level.UNKNOWN, "versioned, lock unknown");
        }
    }
}
