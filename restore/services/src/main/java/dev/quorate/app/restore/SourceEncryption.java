package dev.quorate.app.restore;

import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// The encryption of the backups that a restore reads. A restore into another cluster ends it,
/// unless that cluster's backups are encrypted too.
///
/// @param base the snapshot that the restore starts from
/// @param spec that of the source cluster, if it is known
public record SourceEncryption(Manifest base, Optional<ClusterSpec> spec) {
    /// Returns the weakening if this data is encrypted, and the target's backups are not.
    ///
    /// @param recipients those of the target's backups
    List<SpecDiff.Change> exposureTo(List<String> recipients) {
        var earlier = new LinkedHashSet<String>();
        base.encryption().ifPresent(age -> earlier.addAll(age.recipients()));
        spec.ifPresent(source -> earlier.addAll(source.backup().recipients()));
        if (earlier.isEmpty() || !recipients.isEmpty()) {
            return List.of();
        }
        return List.of(SpecDiff.endOfEncryption(earlier));
    }

    /// Describes that weakening, and how to prevent it.
    public static String describeExposure(String source, String target) {
        return "The backups of %s are encrypted, but %s would back up the same data in plain text. To prevent that, first run: %s"
                .formatted(
                        source,
                        target,
                        Subcommand.CLUSTER_APPLY
                                .on(target)
                                .with("--recovery-kit", target + "-new.kit")
                                .text());
    }
}
