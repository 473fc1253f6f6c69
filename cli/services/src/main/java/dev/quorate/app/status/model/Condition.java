package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.ErrorText;
import dev.quorate.Remedy;
import dev.quorate.backup.schedule.JobType;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/// One finding about a cluster. The verdict, the exit code and the health metrics are all derived
/// from the list of conditions.
///
/// @param subject the member, host, alarm or job, if the reason can apply to several; otherwise
///   empty
/// @param since when the condition began; empty if that was not recorded
public record Condition(
        Type type,
        Reason reason,
        Severity severity,
        String subject,
        String message,
        Optional<Instant> since,
        Optional<Remedy> remedy) {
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

    /// The subject of a condition. These names are stable, whereas a release may add or merge
    /// reasons.
    public enum Type {
        /// Clients cannot read or write, or Quorate cannot tell whether they can.
        AVAILABILITY("Availability"),
        /// The cluster survives fewer failures than it should.
        REDUNDANCY("Redundancy"),
        /// Members or backups disagree about the data.
        INTEGRITY("Integrity"),
        /// A restore would fail, lose more than it should, or take too long.
        PROTECTION("Protection"),
        /// A disk or the database is filling up.
        CAPACITY("Capacity"),
        /// The cluster serves its clients slowly.
        PERFORMANCE("Performance"),
        CERTIFICATES("Certificates"),
        /// A change has not finished, or an upgrade is due.
        LIFECYCLE("Lifecycle"),
        /// Quorate itself does not do its work.
        AUTOMATION("Automation");

        private final String text;

        Type(String text) {
            this.text = text;
        }

        @JsonValue
        public String text() {
            return text;
        }
    }

    /// The finding behind a condition. Conditions are reported in this order.
    public enum Reason {
        NOT_MONITORED("NotMonitored", Type.AUTOMATION, Severity.CRITICAL),
        MANAGER_REPLACED("ManagerReplaced", Type.AUTOMATION, Severity.CRITICAL),
        STATE_OUTDATED("StateOutdated", Type.AUTOMATION, Severity.CRITICAL),
        MANAGER_STARVED("ManagerStarved", Type.AUTOMATION, Severity.CRITICAL),
        CERTIFICATE_INVALID("CertificateInvalid", Type.CERTIFICATES, Severity.CRITICAL),
        ACCESS_REFUSED("AccessRefused", Type.AVAILABILITY, Severity.CRITICAL),
        UNREACHABLE("Unreachable", Type.AVAILABILITY, Severity.CRITICAL),
        QUORUM_LOST("QuorumLost", Type.AVAILABILITY, Severity.CRITICAL),
        ALARM("Alarm", Type.AVAILABILITY, Severity.CRITICAL),
        MEMBER_AHEAD("MemberAhead", Type.INTEGRITY, Severity.CRITICAL),
        SPLIT_BRAIN("SplitBrain", Type.INTEGRITY, Severity.CRITICAL),
        SEPARATE_CLUSTER("SeparateCluster", Type.INTEGRITY, Severity.CRITICAL),
        HISTORY_LOST("HistoryLost", Type.INTEGRITY, Severity.CRITICAL),
        HISTORY_FORKED("HistoryForked", Type.INTEGRITY, Severity.CRITICAL),
        MINORITY_SERVING("MinorityServing", Type.INTEGRITY, Severity.CRITICAL),
        ARCHIVE_MISMATCH("ArchiveMismatch", Type.INTEGRITY, Severity.CRITICAL),
        UNKNOWN_SUCCESSOR("UnknownSuccessor", Type.PROTECTION, Severity.CRITICAL),
        BACKUPS_MISSING("BackupsMissing", Type.PROTECTION, Severity.CRITICAL),
        SPOOL_FULL("SpoolFull", Type.PROTECTION, Severity.CRITICAL),
        RPO_MISSED("RpoMissed", Type.PROTECTION, Severity.CRITICAL),
        RTO_MISSED("RtoMissed", Type.PROTECTION, Severity.CRITICAL),
        NO_RESTORE_POINT("NoRestorePoint", Type.PROTECTION, Severity.DEGRADED),
        DATA_MISMATCH("DataMismatch", Type.INTEGRITY, Severity.DEGRADED),
        LIFECYCLE_INCOMPLETE("LifecycleIncomplete", Type.LIFECYCLE, Severity.DEGRADED),
        OLD_DATA_UNEXAMINED("OldDataUnexamined", Type.INTEGRITY, Severity.DEGRADED),
        DISK_FULL("DiskFull", Type.CAPACITY, Severity.DEGRADED),
        MEMBER_UNHEALTHY("MemberUnhealthy", Type.REDUNDANCY, Severity.DEGRADED),
        MEMBERS_MISSING("MembersMissing", Type.REDUNDANCY, Severity.DEGRADED),
        NO_FAILURE_TOLERANCE("NoFailureTolerance", Type.REDUNDANCY, Severity.DEGRADED),
        POD_BLOCKED("PodBlocked", Type.LIFECYCLE, Severity.DEGRADED),
        CA_ROTATION_INCOMPLETE("CaRotationIncomplete", Type.CERTIFICATES, Severity.DEGRADED),
        ZONE_MAJORITY("ZoneMajority", Type.REDUNDANCY, Severity.DEGRADED),
        NEW_LINEAGE("NewLineage", Type.INTEGRITY, Severity.DEGRADED),
        BACKUPS_DENIED("BackupsDenied", Type.PROTECTION, Severity.DEGRADED),
        DAEMON_STOPPED("DaemonStopped", Type.AUTOMATION, Severity.DEGRADED),
        ARCHIVE_STALLED("ArchiveStalled", Type.PROTECTION, Severity.DEGRADED),
        BACKUP_OVERDUE("BackupOverdue", Type.PROTECTION, Severity.DEGRADED),
        SETTINGS_UNCONFIRMED("SettingsUnconfirmed", Type.PROTECTION, Severity.DEGRADED),
        STATE_UNAVAILABLE("StateUnavailable", Type.AUTOMATION, Severity.WARNING),
        STORE_UNREACHABLE("StoreUnreachable", Type.PROTECTION, Severity.WARNING),
        OBJECTS_UNREADABLE("ObjectsUnreadable", Type.PROTECTION, Severity.WARNING),
        CLOCK_SKEW("ClockSkew", Type.AUTOMATION, Severity.WARNING),
        JOB_FAILING("JobFailing", Type.AUTOMATION, Severity.WARNING),
        NOTIFICATION_REJECTED("NotificationRejected", Type.AUTOMATION, Severity.WARNING),
        ARCHIVE_FAILING("ArchiveFailing", Type.PROTECTION, Severity.WARNING),
        DRILL_FAILED("DrillFailed", Type.PROTECTION, Severity.WARNING),
        SECONDARY_FAILING("SecondaryFailing", Type.PROTECTION, Severity.WARNING),
        CLEANUP_REFUSED("CleanupRefused", Type.PROTECTION, Severity.WARNING),
        ESCROW_OUTDATED("EscrowOutdated", Type.PROTECTION, Severity.WARNING),
        KIT_OUTDATED("KitOutdated", Type.PROTECTION, Severity.WARNING),
        FORMER_STORE_UNMARKED("FormerStoreUnmarked", Type.PROTECTION, Severity.WARNING),
        ENCRYPTION_UNDECIDED("EncryptionUndecided", Type.PROTECTION, Severity.WARNING),
        CERTIFICATE_EXPIRING("CertificateExpiring", Type.CERTIFICATES, Severity.WARNING),
        CA_EXPIRING("CaExpiring", Type.CERTIFICATES, Severity.WARNING),
        CA_KEY_SHARED("CaKeyShared", Type.CERTIFICATES, Severity.WARNING),
        DISK_LOW("DiskLow", Type.CAPACITY, Severity.WARNING),
        QUOTA_FILLING("QuotaFilling", Type.CAPACITY, Severity.WARNING),
        NOT_COMPACTED("NotCompacted", Type.CAPACITY, Severity.WARNING),
        DISK_SLOW("DiskSlow", Type.PERFORMANCE, Severity.WARNING),
        NETWORK_SLOW("NetworkSlow", Type.PERFORMANCE, Severity.WARNING),
        ELECTIONS_FREQUENT("ElectionsFrequent", Type.PERFORMANCE, Severity.WARNING),
        PROPOSALS_FAILING("ProposalsFailing", Type.PERFORMANCE, Severity.WARNING),
        HOOK_FAILING("HookFailing", Type.LIFECYCLE, Severity.WARNING),
        MEMBER_MOVED("MemberMoved", Type.LIFECYCLE, Severity.WARNING),
        ROLLOUT_INCOMPLETE("RolloutIncomplete", Type.LIFECYCLE, Severity.WARNING),
        MEMBERS_UNEXPECTED("MembersUnexpected", Type.LIFECYCLE, Severity.WARNING),
        REPAIR_REFUSED("RepairRefused", Type.REDUNDANCY, Severity.WARNING),
        POD_UNINSPECTED("PodUninspected", Type.REDUNDANCY, Severity.WARNING),
        JOIN_BLOCKED("JoinBlocked", Type.REDUNDANCY, Severity.WARNING),
        SSH_UNREACHABLE("SshUnreachable", Type.REDUNDANCY, Severity.WARNING),
        MEMBER_UNREACHABLE("MemberUnreachable", Type.REDUNDANCY, Severity.WARNING),
        CONTINUITY_UNVERIFIED("ContinuityUnverified", Type.INTEGRITY, Severity.WARNING),
        DAEMON_NOT_RUNNING("DaemonNotRunning", Type.AUTOMATION, Severity.WARNING),
        ESCROW_MISSING("EscrowMissing", Type.PROTECTION, Severity.WARNING),
        V2_KEYS("V2Keys", Type.PROTECTION, Severity.WARNING),
        BACKUPS_DISABLED("BackupsDisabled", Type.PROTECTION, Severity.WARNING),
        RESTORE_ONLY("RestoreOnly", Type.AUTOMATION, Severity.INFO),
        REPAIR_PAUSED("RepairPaused", Type.AUTOMATION, Severity.INFO),
        MEMBER_IN_MAINTENANCE("MemberInMaintenance", Type.AUTOMATION, Severity.INFO),
        VERSION_UNSUPPORTED("VersionUnsupported", Type.LIFECYCLE, Severity.INFO),
        VERSION_DEFECT("VersionDefect", Type.LIFECYCLE, Severity.INFO);

        private final String text;
        private final Type type;
        private final Severity severity;

        Reason(String text, Type type, Severity severity) {
            this.type = type;
            this.text = text;
            this.severity = severity;
        }

        /// Returns the name used in JSON and in metric labels.
        @JsonValue
        public String text() {
            return text;
        }

        public Type type() {
            return type;
        }

        public Severity severity() {
            return severity;
        }
    }

    public static Condition of(Reason reason, String message) {
        return of(reason, "", message);
    }

    public static Condition of(Reason reason, String subject, String message) {
        return new Condition(
                reason.type(),
                reason,
                reason.severity(),
                subject,
                ErrorText.plain(message),
                Optional.empty(),
                Optional.empty());
    }

    public Condition withSince(Instant start) {
        return new Condition(
                reason.type(), reason, severity, subject, message, Optional.of(start), remedy);
    }

    /// Returns a copy with this remedy, or with none if it is empty.
    public Condition withRemedy(Remedy next) {
        return new Condition(
                reason.type(), reason, severity, subject, message, since, next.ifAny());
    }

    public Condition withSeverity(Severity other) {
        return new Condition(type, reason, other, subject, message, since, remedy);
    }

    /// Returns whether two conditions have the same reason and subject. The message is ignored,
    /// because it may contain an age or a changing error.
    public boolean isSameFinding(Condition other) {
        return reason == other.reason && subject.equals(other.subject);
    }

    public boolean deposesManager() {
        return reason == Reason.MANAGER_REPLACED || reason == Reason.STATE_OUTDATED;
    }

    /// Returns false for a note that describes no event, and can apply for years. A rejected
    /// notification would only add another one to the same queue.
    public boolean causesNotification() {
        return reason != Reason.VERSION_UNSUPPORTED
                && reason != Reason.VERSION_DEFECT
                && reason != Reason.NOTIFICATION_REJECTED;
    }

    /// Returns whether only a probe of the members shows that this condition has ended.
    public boolean needsProbe() {
        return type == Type.AVAILABILITY || type == Type.REDUNDANCY;
    }

    public boolean needsAttention() {
        return severity != Severity.INFO;
    }

    /// Returns whether backups fail or may not be restorable.
    public boolean concernsBackups() {
        return switch (reason) {
            case HISTORY_FORKED,
                    MINORITY_SERVING,
                    ARCHIVE_MISMATCH,
                    BACKUPS_MISSING,
                    NO_RESTORE_POINT,
                    SPOOL_FULL,
                    RPO_MISSED,
                    BACKUPS_DENIED,
                    ARCHIVE_STALLED,
                    BACKUP_OVERDUE,
                    STORE_UNREACHABLE,
                    ARCHIVE_FAILING,
                    DRILL_FAILED ->
                    true;
            case JOB_FAILING -> !subject.equals(JobType.DEFRAG.text());
            default -> false;
        };
    }

    /// Returns whether the condition says that the newest restore point is too old, and not why.
    public boolean reportsOldRestorePoint() {
        return reason == Reason.RPO_MISSED
                || reason == Reason.ARCHIVE_STALLED
                || reason == Reason.BACKUP_OVERDUE;
    }

    /// Returns the name of the job that fails, or an empty string for other conditions.
    public String job() {
        return reason == Reason.JOB_FAILING || reason == Reason.SECONDARY_FAILING ? subject : "";
    }

    public boolean affectsHealth() {
        return severity == Severity.DEGRADED || severity == Severity.CRITICAL;
    }
}
