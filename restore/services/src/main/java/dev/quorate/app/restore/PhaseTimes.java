package dev.quorate.app.restore;

import dev.quorate.Text;
import dev.quorate.backup.catalog.DrillRecord.Phases;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// The duration of each phase of a restore. The phases add up to the total, which leaves out only
/// the wait for a confirmation.
///
/// @param plan from the start of the command until the plan was complete; zero for a drill
/// @param start in place, this includes stopping the old members
/// @param backup the backups before and after a restore in place, or the first backup of a cluster
///   that has the name of its source
public record PhaseTimes(
        Duration plan,
        Duration fetch,
        Duration rebuild,
        Duration install,
        Duration start,
        Duration verify,
        Duration backup,
        Duration total) {
    public static PhaseTimes of(Phases phases) {
        return of(Duration.ZERO, phases, Duration.ZERO);
    }

    public static PhaseTimes of(Duration planning, Phases phases, Duration backingUp) {
        Duration plan = planning.truncatedTo(ChronoUnit.MILLIS);
        Duration backup = backingUp.truncatedTo(ChronoUnit.MILLIS);
        return new PhaseTimes(
                plan,
                phases.fetch(),
                phases.rebuild(),
                phases.install(),
                phases.start(),
                phases.verify(),
                backup,
                phases.total().plus(plan).plus(backup));
    }

    PhaseTimes withBackup(Duration backingUp) {
        return of(plan, new Phases(fetch, rebuild, install, start, verify), backingUp);
    }

    /// Returns the total followed by the phases.
    ///
    /// @param cluster whether to include the phases that a restore to a file does not have
    public String text(boolean cluster) {
        var parts = new ArrayList<String>();
        add(parts, "plan", plan);
        add(parts, "fetch", fetch);
        add(parts, "rebuild", rebuild);
        if (cluster) {
            add(parts, "install", install);
            add(parts, "start", start);
            add(parts, "verify", verify);
        }
        add(parts, "backup", backup);
        if (parts.isEmpty()) {
            return Text.duration(total);
        }
        return "%s (%s)".formatted(Text.duration(total), String.join(", ", parts));
    }

    /// Adds a phase and its duration, unless that is zero. A resumed restore skips some phases.
    private static void add(List<String> parts, String phase, Duration time) {
        if (!time.isZero()) {
            parts.add(phase + " " + Text.duration(time));
        }
    }
}
