package dev.quorate.web.pages;

import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.activity.BackupTimeline;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.backup.status.RepositorySummary;

/// A shape and a color, so that no state is shown by color alone. The verdicts come first, worst
/// first.
enum Mark {
    BAD("cross", "bad"),
    WARNING("triangle", "warn"),
    UNKNOWN("ring", "muted"),
    OK("check", "ok"),
    CHECKSUM("ring", "accent"),
    STRUCTURE("half", "accent"),
    HASHKV("dot", "accent"),
    RESTORED("diamond", "accent"),
    OPERATION("play", "accent"),
    SOLID("area", "accent"),
    PALE("soft", "accent"),
    DELETES("area", "muted"),
    LATE_DELETES("soft", "muted"),
    GAP("soft", "bad"),
    NO_DATA("unknown", "muted"),
    COVERED("area", "ok"),
    DAY_OK("day-ok", "ok"),
    DAY_MIXED("day-mixed", "warn"),
    DAY_FAILED("day-failed", "bad"),
    DAY_EMPTY("day-empty", "muted");

    /// The ID of a shape in `layout.jte`.
    final String shape;

    /// A class in `dashboard.css`.
    final String color;

    Mark(String shape, String color) {
        this.shape = shape;
        this.color = color;
    }

    /// Returns the classes in `dashboard.css` that fill an area like this mark.
    String fill() {
        return shape + " " + color;
    }

    static Mark of(RepositorySummary.Snapshot snapshot) {
        return switch (snapshot.level()) {
            case "corrupt" -> BAD;
            case String _ when snapshot.suspect() -> WARNING;
            case "structure" -> STRUCTURE;
            case "hashkv" -> HASHKV;
            case "restored" -> RESTORED;
            default -> CHECKSUM;
        };
    }

    static Mark of(BackupTimeline.Drill drill) {
        return drill.problem().isEmpty() ? OK : BAD;
    }

    static Mark of(BackupDay day) {
        if (day.succeeded() + day.warnings() == 0) {
            return day.failed() > 0 ? DAY_FAILED : DAY_EMPTY;
        }
        return day.warnings() + day.failed() > 0 ? DAY_MIXED : DAY_OK;
    }

    static Mark of(Condition condition) {
        return of(condition.severity());
    }

    static Mark of(Condition.Severity severity) {
        return switch (severity) {
            case CRITICAL -> BAD;
            case DEGRADED, WARNING -> WARNING;
            case INFO -> UNKNOWN;
        };
    }

    static Mark of(MemberStatus.State state) {
        return switch (state) {
            case HEALTHY -> OK;
            case LEARNING, SLOW, UNSTARTED, STOPPED -> WARNING;
            case PARTITIONED, LEADERLESS, UNRESPONSIVE, UNREACHABLE, DOWN, CORRUPT, LOST -> BAD;
            case UNKNOWN -> UNKNOWN;
        };
    }
}
