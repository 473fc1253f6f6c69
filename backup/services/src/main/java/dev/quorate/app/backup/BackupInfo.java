package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RecordBinding;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.manager.spec.value.ClusterId;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Describes one backup.
///
/// @param held whether the backup has a hold, which may have expired
/// @param hold absent if the hold is damaged or untrusted
/// @param source the catalog entry, for details that are not serialized
public record BackupInfo(
        String id,
        String cluster,
        LineageId lineage,
        String kind,
        @JsonUnwrapped Origin origin,
        @JsonUnwrapped Contents contents,
        Verification verification,
        boolean held,
        Optional<HoldTerms> hold,
        boolean imported,
        String location,
        @JsonUnwrapped Checks checks,
        Optional<Encryption> encryption,
        @JsonUnwrapped Signature signature,
        List<String> suspicions,
        @JsonIgnore Backup source) {
    private static final String OWN = "own";

    /// The point in the cluster's history at which a backup was taken, and the member that sent it.
    public record Origin(
            long revision,
            long compactRevision,
            Instant takenAt,
            String etcdVersion,
            String sourceMember) {}

    /// The size of a snapshot before and after compression, its checksum and its number of keys.
    public record Contents(long rawBytes, long storedBytes, String sha256, long keys) {}

    /// The values that a backup is verified against.
    public record Checks(
            ClusterId clusterId,
            String clusterUid,
            long barrierRevision,
            long hashKv,
            String storedSha256) {}

    /// The key that signed the manifest.
    ///
    /// @param signer `own`, `other`, `none` or `forged`, relative to the trusted key; `unverified`
    ///   if no key is trusted
    public record Signature(
            @JsonProperty("signatureStatus") String signer, Optional<String> signerFingerprint) {}

    /// The highest verification level of a backup, and when it was last reached.
    public record Verification(String level, Instant at, Optional<Map<String, Object>> evidence) {}

    /// The encryption format of a backup and the public keys that it is encrypted to.
    public record Encryption(String format, List<String> recipients) {}

    public static BackupInfo of(Backup backup, BackupScope scope) {
        var manifest = backup.manifest();
        var signer =
                switch (backup.signatureStatus()) {
                    case SignatureStatus.Signed _ when !scope.verified() -> "unverified";
                    case SignatureStatus.Signed _ -> backup.trusted() ? OWN : "other";
                    case SignatureStatus.Unsigned _ -> "none";
                    case SignatureStatus.Invalid _ -> "forged";
                };
        return new BackupInfo(
                backup.id().toString(),
                manifest.cluster(),
                manifest.lineage(),
                "snapshot",
                new Origin(
                        manifest.revision(),
                        manifest.compactRevision(),
                        manifest.takenAt(),
                        manifest.etcdVersion(),
                        manifest.source().name()),
                new Contents(
                        manifest.raw().bytes(),
                        manifest.stored().bytes(),
                        manifest.raw().sha256(),
                        manifest.keys()),
                new Verification(
                        backup.level().text(),
                        backup.verifiedAt(backup.level()),
                        backup.evidence().map(RecordBinding::fields)),
                backup.held(),
                backup.trusted() || !scope.verified() ? backup.hold().terms() : Optional.empty(),
                backup.lineage().imported(),
                scope.address() + "/" + scope.repository().location(manifest),
                new Checks(
                        manifest.clusterId(),
                        manifest.clusterUid(),
                        manifest.source().barrierRevision(),
                        manifest.hashKv(),
                        manifest.stored().sha256()),
                manifest.encryption()
                        .map(encryption -> new Encryption("age", encryption.recipients())),
                new Signature(
                        signer,
                        backup.signatureStatus() instanceof SignatureStatus.Signed(var key, _)
                                        && signer.equals(OWN)
                                ? Optional.of(key.fingerprint())
                                : Optional.empty()),
                backup.suspicions().stream().map(Suspicion::message).toList(),
                backup);
    }

    /// Returns whether the manifest is signed by the trusted key.
    public boolean trusted() {
        return signature.signer.equals(OWN);
    }
}
