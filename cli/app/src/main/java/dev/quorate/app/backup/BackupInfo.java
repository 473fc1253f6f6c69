package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.RecordBinding;
import dev.quorate.backup.format.SignatureStatus;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Describes one backup.
///
/// @param signer `own`, `other`, `none` or `forged`, relative to the trusted key; `unverified` if
///   no key is trusted
/// @param source the catalog entry, for details that are not serialized
public record BackupInfo(
        String id,
        String cluster,
        String lineage,
        String kind,
        long revision,
        long compactRevision,
        Instant takenAt,
        String etcdVersion,
        String sourceMember,
        long rawBytes,
        long storedBytes,
        String sha256,
        long keys,
        Verification verification,
        boolean held,
        boolean imported,
        String location,
        String clusterId,
        String clusterUid,
        long barrierRevision,
        long hashKv,
        String storedSha256,
        Optional<Encryption> encryption,
        String signer,
        Optional<String> signerFingerprint,
        List<String> suspicions,
        @JsonIgnore Backup source) {
    private static final String OWN = "own";

    /// The highest verification level of a backup, and when it was last reached.
    public record Verification(String level, Instant at, Optional<Map<String, Object>> evidence) {}

    /// The encryption format of a backup and the public keys that it is encrypted to.
    public record Encryption(String format, List<String> recipients) {}

    public static BackupInfo of(Backup backup, BackupScope scope) {
        var manifest = backup.manifest();
        var signer =
                switch (backup.signatureStatus()) {
                    case SignatureStatus.Signed(var key) ->
                            !scope.verified()
                                    ? "unverified"
                                    : scope.requireTrust().accepts(key) ? OWN : "other";
                    case SignatureStatus.Unsigned _ -> "none";
                    case SignatureStatus.Invalid _ -> "forged";
                };
        return new BackupInfo(
                backup.id().toString(),
                manifest.cluster(),
                manifest.lineage().text(),
                "snapshot",
                manifest.revision(),
                manifest.compactRevision(),
                manifest.takenAt(),
                manifest.etcdVersion(),
                manifest.source().name(),
                manifest.raw().bytes(),
                manifest.stored().bytes(),
                manifest.raw().sha256(),
                manifest.keys(),
                new Verification(
                        backup.level().text(),
                        backup.verifiedAt(backup.level()),
                        backup.evidence().map(RecordBinding::fields)),
                backup.held(),
                backup.lineage().imported(),
                scope.address() + "/" + scope.repository().location(manifest),
                manifest.clusterId(),
                manifest.clusterUid(),
                manifest.source().barrierRevision(),
                manifest.hashKv(),
                manifest.stored().sha256(),
                manifest.encryption()
                        .map(encryption -> new Encryption("age", encryption.recipients())),
                signer,
                backup.signatureStatus() instanceof SignatureStatus.Signed(var key)
                        ? Optional.of(key.fingerprint())
                        : Optional.empty(),
                manifest.suspicions(),
                backup);
    }

    /// Returns whether the manifest is signed by the trusted key.
    public boolean trusted() {
        return signer.equals(OWN);
    }
}
