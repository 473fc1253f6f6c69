package dev.quorate.manager.claim;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The newest settings in a repository that a trusted key has signed.
///
/// @param newest the newest readable version
/// @param unreadable whether the repository has, or once had, a version that cannot be read
/// @param backupRecipients those of the newest trusted backup, if no version is readable
public record SignedSettings(
        Optional<Version> newest, boolean unreadable, List<String> backupRecipients) {

    /// The settings of a repository that has never had any.
    public static final SignedSettings NONE =
            new SignedSettings(Optional.empty(), false, List.of());

    /// @param uid the UID of the cluster. That of a predecessor differs
    public record Version(String uid, FencingToken token, ClusterSpec spec) {}

    public Optional<FencingToken> token() {
        return newest.map(Version::token);
    }

    /// Returns what a spec would weaken. Unreadable settings may have had any retention.
    public List<SpecDiff.Change> weakenings(ClusterSpec desired) {
        var weakenings = new ArrayList<SpecDiff.Change>();
        spec(desired)
                .ifPresent(spec -> weakenings.addAll(SpecDiff.weakenedPolicies(spec, desired)));
        if (unreadable) {
            weakenings.addAll(SpecDiff.fromUnknownRetention(desired));
        }
        return SpecDiff.oncePerField(weakenings);
    }

    /// Returns the signed spec, or else a spec with the recipients of the newest backup.
    Optional<ClusterSpec> spec(ClusterSpec own) {
        if (newest.isEmpty() && !backupRecipients.isEmpty()) {
            return Optional.of(own.withRecipients(backupRecipients));
        }
        return newest.map(Version::spec);
    }
}
