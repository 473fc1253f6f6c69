package dev.quorate.app.restore;

import dev.quorate.Text;
import dev.quorate.backup.catalog.DrillRecord.Phases;

import java.time.Duration;

/// The duration of each phase of a restore.
public record PhaseTimes(
        Duration fetch,
        Duration rebuild,
        Duration install,
        Duration start,
        Duration verify,
        Duration total) {
    static PhaseTimes of(Phases phases) {
        return new PhaseTimes(
                phases.fetch(),
                phases.rebuild(),
                phases.install(),
                phases.start(),
                phases.verify(),
                phases.total());
    }

    /// Returns the total followed by the phases.
    ///
    /// @param cluster whether to include the phases that a restore to a file does not have
    public String text(boolean cluster) {
        var clusterPhases =
                ", install %s, start %s, verify %s"
                        .formatted(
                                Text.duration(install),
                                Text.duration(start),
                                Text.duration(verify));
        return "%s (fetch %s, rebuild %s%s)"
                .formatted(
                        Text.duration(total),
                        Text.duration(fetch),
                        Text.duration(rebuild),
                        cluster ? clusterPhases : "");
    }
}
