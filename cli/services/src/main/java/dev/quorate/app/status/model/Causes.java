package dev.quorate.app.status.model;

import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.backup.schedule.JobType;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Says which of a cluster's conditions is known to cause another. A condition for which no cause
/// is listed here is an incident of its own.
///
/// @param all the conditions that apply at the same time
/// @param archives whether the cluster is known to have an archive, which then determines its RPO
record Causes(List<Condition> all, boolean archives) {
    /// Quorate cannot read the cluster while one of these applies.
    private static final Set<Reason> OUTAGE =
            EnumSet.of(
                    Reason.ACCESS_REFUSED,
                    Reason.MANAGER_STARVED,
                    Reason.UNREACHABLE,
                    Reason.QUORUM_LOST);

    /// Together, these determine how many failures the cluster survives.
    static final Set<Reason> MEMBERS =
            EnumSet.of(
                    Reason.MEMBER_UNHEALTHY,
                    Reason.MEMBERS_MISSING,
                    Reason.NO_FAILURE_TOLERANCE,
                    Reason.JOIN_BLOCKED);

    /// Returns the condition at the beginning of the chain of causes, which may be this condition.
    Condition origin(Condition condition) {
        return causesOf(condition).findFirst().map(this::origin).orElse(condition);
    }

    /// Returns whether a condition describes the state of the members, or why they have failed.
    boolean concernsMembers(Condition condition) {
        return switch (condition.reason()) {
            case SSH_UNREACHABLE -> has(Reason.UNREACHABLE);
            case CERTIFICATE_INVALID -> has(Reason.UNREACHABLE) || has(Reason.ACCESS_REFUSED);
            case DISK_FULL ->
                    find(Reason.MEMBER_UNHEALTHY, condition.subject()).findAny().isPresent();
            case LIFECYCLE_INCOMPLETE ->
                    condition.subject().isEmpty()
                            && (outage().findAny().isPresent() || has(Reason.MEMBER_UNHEALTHY));
            default -> OUTAGE.contains(condition.reason()) || MEMBERS.contains(condition.reason());
        };
    }

    /// Returns the direct causes of a condition, the most fundamental first.
    private Stream<Condition> causesOf(Condition condition) {
        return switch (condition.reason()) {
            case DISK_LOW -> find(Reason.DISK_FULL, condition.subject());
            case ELECTIONS_FREQUENT -> find(Reason.DISK_SLOW, Reason.NETWORK_SLOW);
            case PROPOSALS_FAILING ->
                    find(Reason.DISK_SLOW, Reason.NETWORK_SLOW, Reason.ELECTIONS_FREQUENT);
            case ESCROW_OUTDATED, SPOOL_FULL, NO_RESTORE_POINT -> find(Reason.STORE_UNREACHABLE);
            case SECONDARY_FAILING ->
                    condition.subject().equals("copy")
                            ? find(Reason.STORE_UNREACHABLE)
                            : Stream.empty();
            case JOB_FAILING -> causesOfJob(condition.subject());
            case ARCHIVE_FAILING -> stopsBackups();
            case ARCHIVE_STALLED -> stopsArchive();
            case BACKUP_OVERDUE ->
                    inOrder(stopsArchive(), find(Reason.ARCHIVE_STALLED), snapshotJob());
            case RPO_MISSED -> causesOfRpo();
            default -> Stream.empty();
        };
    }

    /// A snapshot needs the cluster and the store. A defragmentation needs only the cluster, and
    /// the other jobs only the store.
    private Stream<Condition> causesOfJob(String job) {
        if (job.equals(JobType.SNAPSHOT.text())) {
            return stopsBackups();
        }
        if (job.equals(JobType.DEFRAG.text())) {
            return outage();
        }
        return find(Reason.STORE_UNREACHABLE);
    }

    private Stream<Condition> causesOfRpo() {
        if (archives) {
            return inOrder(stopsArchive(), find(Reason.ARCHIVE_STALLED, Reason.BACKUP_OVERDUE));
        }
        return inOrder(
                stopsArchive(), snapshotJob(), find(Reason.ARCHIVE_STALLED, Reason.BACKUP_OVERDUE));
    }

    private Stream<Condition> stopsBackups() {
        return inOrder(outage(), find(Reason.STORE_UNREACHABLE, Reason.BACKUPS_DENIED));
    }

    private Stream<Condition> stopsArchive() {
        return inOrder(
                stopsBackups(),
                find(Reason.DAEMON_STOPPED, Reason.DAEMON_NOT_RUNNING, Reason.ARCHIVE_FAILING));
    }

    private Stream<Condition> snapshotJob() {
        return find(Reason.JOB_FAILING, JobType.SNAPSHOT.text());
    }

    private Stream<Condition> outage() {
        return all.stream().filter(each -> OUTAGE.contains(each.reason()));
    }

    private boolean has(Reason reason) {
        return find(reason).findAny().isPresent();
    }

    /// Returns the conditions in the order of the reasons.
    private Stream<Condition> find(Reason... reasons) {
        return Stream.of(reasons)
                .flatMap(reason -> all.stream().filter(each -> each.reason() == reason));
    }

    private Stream<Condition> find(Reason reason, String subject) {
        return find(reason).filter(each -> each.subject().equals(subject));
    }

    @SafeVarargs
    private static Stream<Condition> inOrder(Stream<Condition>... causes) {
        Stream<Condition> joined = Stream.empty();
        for (Stream<Condition> each : causes) {
            joined = Stream.concat(joined, each);
        }
        return joined;
    }
}
