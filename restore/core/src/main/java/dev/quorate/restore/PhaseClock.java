package dev.quorate.restore;

import dev.quorate.backup.catalog.DrillRecord.Phases;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;

/// Divides the duration of a restore among its phases. Every instant belongs to exactly one phase.
public final class PhaseClock {
    /// The phases that follow the plan.
    ///
    /// In place, `START` includes stopping the old members, and `BACKUP` is the backups before and
    /// after the restore. No phase has the JVM's start and exit, which take one or two seconds.
    public enum Part {
        FETCH,
        REBUILD,
        INSTALL,
        START,
        VERIFY,
        BACKUP
    }

    private final InstantSource clock;
    private final Map<Part, Duration> spent = new EnumMap<>(Part.class);
    private Instant last;

    public PhaseClock(InstantSource clock) {
        this.clock = clock;
        this.last = clock.instant();
    }

    /// Leaves out the time since the previous call, in which the operator has confirmed the plan.
    public void skip() {
        last = clock.instant();
    }

    /// Adds the time since the previous call to a phase.
    public void end(Part phase) {
        Instant now = clock.instant();
        // The system's clock may have been set back.
        spent.merge(
                phase,
                now.isAfter(last) ? Duration.between(last, now) : Duration.ZERO,
                Duration::plus);
        last = now;
    }

    /// Adds a part of the time since the previous call, which was measured elsewhere, to a phase.
    public void assign(Part phase, Duration measured) {
        spent.merge(phase, measured, Duration::plus);
        last = last.plus(measured);
    }

    /// Like [#assign(Part, Duration)], for each of these phases.
    public void assign(Phases measured) {
        assign(Part.FETCH, measured.fetch());
        assign(Part.REBUILD, measured.rebuild());
        assign(Part.INSTALL, measured.install());
        assign(Part.START, measured.start());
        assign(Part.VERIFY, measured.verify());
    }

    public Duration of(Part phase) {
        return spent.getOrDefault(phase, Duration.ZERO);
    }

    /// Returns the phases that a drill has too.
    public Phases phases() {
        return new Phases(
                of(Part.FETCH),
                of(Part.REBUILD),
                of(Part.INSTALL),
                of(Part.START),
                of(Part.VERIFY));
    }
}
