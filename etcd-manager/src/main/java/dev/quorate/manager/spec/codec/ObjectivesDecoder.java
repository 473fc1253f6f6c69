package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.yaml.Section;

/// Decodes `spec.objectives` and rejects objectives that the backup settings cannot meet.
final class ObjectivesDecoder {
    private static final DurationRange RANGE =
            new DurationRange(DurationText.parse("1s"), DurationText.parse("1y"));
    private static final String RPO_REMEDY = "use 1s to 1y, for example 30s";
    private static final String RTO_REMEDY = "use 1s to 1y, for example 10m";

    private ObjectivesDecoder() {}

    static ObjectiveSettings objectives(Section section, BackupSettings backup) {
        var objectives =
                new ObjectiveSettings(
                        section.optional("rpo", RANGE, RPO_REMEDY),
                        section.optional("rto", RANGE, RTO_REMEDY));
        objectives
                .rpo()
                .ifPresent(rpo -> {
                    if (backup.archive().isEmpty() && backup.snapshots().isEmpty()) {
                        section.refuse(
                                "rpo",
                                "cannot be met without archiving or scheduled snapshots",
                                "enable backup.archive or backup.snapshots, or remove rpo");
                    }
                    backup.archive()
                            .map(FlushSettings::flushEvery)
                            .filter(flush -> rpo.compareTo(flush) < 0)
                            .ifPresent(flush ->
                                    section.refuse(
                                            "rpo",
                                            "cannot be met: %s is shorter than archive.flushEvery (%s)"
                                                    .formatted(
                                                            new DurationText(rpo),
                                                            new DurationText(flush)),
                                            "lower flushEvery or raise rpo"));
                });
        return objectives;
    }
}
