package dev.quorate.app.status;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.backup.schedule.JobType;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/// One finding about a cluster. The verdict, the exit code and the health metrics are all derived
/// from the list of conditions.
///
/// @param subject the member, host, alarm or job, if the type can apply to several; otherwise empty
/// @param since when the condition began; empty if that was not recorded
/// @param remedy the commands to run, one per line
public record Condition(
        Type type,
        Severity severity,
        String subject,
        String message,
        Optional<Instant> since,
        Optional<String> remedy) {
    /// The impact of a condition, in ascending order. Only the last two change the verdict.
    public enum Severity {
        INFO,
        WARNING,
        DEGRADED,
        CRITICAL;

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// The kind of a condition. Conditions are reported in this order.
    public enum Type {
        NOT_MONITORED("NotMonitored", Severity.CRITICAL),
        CERTIFICATE_INVALID("CertificateInvalid", Severity.CRITICAL),
        ACCESS_REFUSED("AccessRefused", Severity.CRITICAL),
        UNREACHABLE("Unreachable", Severity.CRITICAL),
        QUORUM_LOST("QuorumLost", Severity.CRITICAL),
        ALARM("Alarm", Severity.CRITICAL),
        HISTORY_LOST("HistoryLost", Severity.CRITICAL),
        HISTORY_FORKED("HistoryForked", Severity.CRITICAL),
        MINORITY_SERVING("MinorityServing", Severity.CRITICAL),
        ARCHIVE_MISMATCH("ArchiveMismatch", Severity.CRITICAL),
        BACKUPS_MISSING("BackupsMissing", Severity.CRITICAL),
        SPOOL_FULL("SpoolFull", Severity.CRITICAL),
        RPO_MISSED("RpoMissed", Severity.CRITICAL),
        RTO_MISSED("RtoMissed", Severity.CRITICAL),
        NO_RESTORE_POINT("NoRestorePoint", Severity.DEGRADED),
        DATA_MISMATCH("DataMismatch", Severity.DEGRADED),
        LIFECYCLE_INCOMPLETE("LifecycleIncomplete", Severity.DEGRADED),

        DISK_FULL("DiskFull", Severity.DEGRADED),
        MEMBER_UNHEALTHY("MemberUnhealthy", Severity.DEGRADED),
        MEMBERS_MISSING("MembersMissing", Severity.DEGRADED),
        NO_FAILURE_TOLERANCE("NoFailureTolerance", Severity.DEGRADED),
        CA_ROTATION_INCOMPLETE("CaRotationIncomplete", Severity.DEGRADED),
        STATE_UNAVAILABLE("StateUnavailable", Severity.WARNING),
        STORE_UNREACHABLE("StoreUnreachable", Severity.WARNING),
        OBJECTS_UNREADABLE("ObjectsUnreadable", Severity.WARNING),
        CLOCK_SKEW("ClockSkew", Severity.WARNING),
        JOB_FAILING("JobFailing", Severity.WARNING),
        ARCHIVE_FAILING("ArchiveFailing", Severity.WARNING),
        DRILL_FAILED("DrillFailed", Severity.WARNING),
        SECONDARY_FAILING("SecondaryFailing", Severity.WARNING),
        ESCROW_OUTDATED("EscrowOutdated", Severity.WARNING),
        CERTIFICATE_EXPIRING("CertificateExpiring", Severity.WARNING),
        DISK_LOW("DiskLow", Severity.WARNING),
        NOT_COMPACTED("NotCompacted", Severity.WARNING),
        HOOK_FAILING("HookFailing", Severity.WARNING),
        ROLLOUT_INCOMPLETE("RolloutIncomplete", Severity.WARNING),
        SSH_UNREACHABLE("SshUnreachable", Severity.WARNING),
        MEMBER_UNREACHABLE("MemberUnreachable", Severity.WARNING),
        NEW_LINEAGE("NewLineage", Severity.WARNING),
        CONTINUITY_UNVERIFIED("ContinuityUnverified", Severity.WARNING),
        DAEMON_NOT_RUNNING("DaemonNotRunning", Severity.WARNING),
        ESCROW_MISSING("EscrowMissing", Severity.WARNING),
        REPAIR_PAUSED("RepairPaused", Severity.INFO),
        MEMBER_IN_MAINTENANCE("MemberInMaintenance", Severity.INFO);

        private final String text;
        private final Severity severity;

        Type(String text, Severity severity) {
            this.text = text;
            this.severity = severity;
        }

        /// Returns the name used in JSON and in metric labels.
        @JsonValue
        public String text() {
            return text;
        }

        public Severity severity() {
            return severity;
        }
    }

    static Condition of(Type type, String message) {
        return of(type, "", message);
    }

    static Condition of(Type type, String subject, String message) {
        return new Condition(
                type, type.severity(), subject, message, Optional.empty(), Optional.empty());
    }

    public Condition withSince(Instant start) {
        return new Condition(type, severity, subject, message, Optional.of(start), remedy);
    }

    /// Returns a copy with this remedy, or with none if `commands` is empty.
    Condition withRemedy(String commands) {
        return new Condition(
                type,
                severity,
                subject,
                message,
                since,
                Optional.of(commands).filter(text -> !text.isEmpty()));
    }

    public boolean needsAttention() {
        return severity != Severity.INFO;
    }

    /// Returns whether backups fail or may not be restorable.
    public boolean concernsBackups() {
        return switch (type) {
            case HISTORY_FORKED,
                    MINORITY_SERVING,
                    ARCHIVE_MISMATCH,
                    BACKUPS_MISSING,
                    NO_RESTORE_POINT,
                    SPOOL_FULL,
                    RPO_MISSED,
                    STORE_UNREACHABLE,
                    ARCHIVE_FAILING,
                    DRILL_FAILED ->
                    true;
            case JOB_FAILING -> !subject.equals(JobType.DEFRAG.text());
            default -> false;
        };
    }

    public boolean affectsHealth() {
        return severity == Severity.DEGRADED || severity == Severity.CRITICAL;
    }
}
