package dev.quorate.web.pages;

import dev.quorate.Text;
import dev.quorate.app.activity.KeyUsage;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.restore.revert.ChangeSpan;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One value of a cluster's status, shown as a table cell or as a tile.
///
/// @param mark present if the value needs attention
record Fact(String label, String value, String detail, Optional<Mark> mark) {
    /// The share of the quota from which a database is marked.
    private static final int QUOTA_WARNING_PERCENT = 80;

    private static final String UNKNOWN = "unknown";

    Fact(String label, String value, String detail) {
        this(label, value, detail, Optional.empty());
    }

    /// Returns the columns of the overview.
    static List<Fact> summary(ClusterStatus status) {
        return List.of(
                quorum(status),
                new Fact("Version", status.etcdVersion(), status.mode()),
                database(status),
                rpo(status),
                window(status),
                drill(status),
                certificates(status));
    }

    static List<Fact> recovery(ClusterStatus status) {
        return List.of(
                rpo(status),
                window(status),
                archiving(status),
                snapshot(status.protection()),
                drill(status));
    }

    static List<Fact> keys(Optional<ClusterStatus> status, KeyUsage usage) {
        var total = usage.snapshot().map(KeyUsage.Snapshot::total);
        var facts = new ArrayList<Fact>();
        status.ifPresent(known -> facts.addAll(List.of(database(known), reclaimable(known))));
        facts.add(
                new Fact(
                        "Current keys",
                        total.map(size -> Text.size(size.bytes())).orElse(UNKNOWN),
                        usage.snapshot().map(Fact::keyCount).orElse("")));
        facts.add(
                new Fact(
                        "Old versions",
                        total.map(size -> Text.size(size.historyBytes())).orElse(UNKNOWN),
                        "freed by compaction"));
        return facts;
    }

    private static String keyCount(KeyUsage.Snapshot snapshot) {
        long keys = snapshot.total().keys();
        return "%s %s as of %s"
                .formatted(
                        Text.number(keys),
                        keys == 1 ? "key" : "keys",
                        TimeRange.minute(snapshot.takenAt()));
    }

    static List<Fact> changes(RestoreAdvice.Changes changes) {
        ChangeSpan window = changes.window();
        String end = TimeRange.second(window.notAfter()) + " UTC";
        return List.of(
                new Fact("Created", Text.count(changes.keys().created(), "key"), "to delete"),
                new Fact(
                        "Overwritten",
                        Text.count(changes.keys().overwritten(), "key"),
                        "to set back"),
                new Fact("Deleted", Text.count(changes.keys().deleted(), "key"), "to restore"),
                new Fact(
                        "Window",
                        window.revisions().text(),
                        window.notBefore()
                                        .map(start -> TimeRange.second(start) + " to ")
                                        .orElse("until ")
                                + end));
    }

    static List<Fact> plan(RestoreAdvice.Point point) {
        return List.of(
                new Fact(
                        "Restore point",
                        "revision " + point.revision(),
                        point.time().map(time -> TimeRange.second(time) + " UTC").orElse("")),
                new Fact(
                        "Estimated time",
                        Text.duration(point.estimateSeconds()),
                        "for the whole cluster" + (point.measured() ? "" : "; not measured yet")),
                new Fact("Download", Text.size(point.bytes()), "starts from " + point.backup()));
    }

    /// Returns a member's current latencies.
    static List<Fact> latencies(ClusterStatus status, MemberStatus member) {
        MemberFigures figures =
                status.performance()
                        .map(known -> known.of(member.label()))
                        .orElse(MemberFigures.UNKNOWN);
        List<Fact> all =
                List.of(
                        latency("Sync p99", figures.syncSeconds(), Slowdown.Figure.SYNC),
                        latency("Commit p99", figures.commitSeconds(), Slowdown.Figure.COMMIT),
                        latency(
                                "Round trip",
                                figures.nearestPeerSeconds(),
                                Slowdown.Figure.ROUND_TRIP));
        return member.responded()
                ? all
                : all.stream().map(each -> new Fact(each.label, "-", "")).toList();
    }

    private static Fact latency(String label, Optional<Double> seconds, Slowdown.Figure figure) {
        return new Fact(label, seconds.map(MemberFigures::latency).orElse(UNKNOWN), "")
                .markedIf(seconds.isPresent() && seconds.get() > figure.threshold(), Mark.WARNING);
    }

    /// Formats a rate so that rare writes do not appear as none.
    static String rate(double perMinute) {
        return perMinute > 0 && perMinute < 1 ? "<1" : Text.number(Math.round(perMinute));
    }

    private static Fact quorum(ClusterStatus status) {
        if (status.clusterId().isEmpty()) {
            return new Fact("Quorum", UNKNOWN, "");
        }
        var quorum = status.quorum();
        return new Fact("Quorum", status.healthyVoters(), quorum.required() + " required")
                .markedIf(quorum.healthy() < quorum.voters(), Mark.WARNING)
                .markedFor(status, Reason.QUORUM_LOST);
    }

    private static Fact database(ClusterStatus status) {
        var size = status.databaseSize();

        if (size.isEmpty() || status.quotaBytes().isEmpty()) {
            return new Fact(
                    "Database",
                    size.map(Text::size).orElse(UNKNOWN),
                    size.isEmpty() ? "" : "quota unknown");
        }
        var quota = status.quotaBytes().get();
        var percent = size.get() * 100 / quota;
        return new Fact(
                        "Database",
                        Text.size(size.get()),
                        "%s%% of %s".formatted(percent == 0 ? "<1" : percent, Text.size(quota)))
                .markedFor(status, Reason.QUOTA_FILLING)
                .markedIf(
                        percent >= QUOTA_WARNING_PERCENT, percent >= 100 ? Mark.BAD : Mark.WARNING);
    }

    /// Returns the part of the largest database that defragmentation would free.
    private static Fact reclaimable(ClusterStatus status) {
        var free =
                status.members().stream()
                        .filter(member -> member.dbSize().equals(status.databaseSize()))
                        .flatMap(member ->
                                member
                                        .dbSize()
                                        .flatMap(size ->
                                                member.dbSizeInUse().map(used -> size - used))
                                        .stream())
                        .findFirst();
        return new Fact(
                "Free pages", free.map(Text::size).orElse(UNKNOWN), "freed by defragmentation");
    }

    private static Fact rpo(ClusterStatus status) {
        var objective = status.spec().objectives().rpo().map(rpo -> "objective " + Text.age(rpo));
        return new Fact(
                        "RPO",
                        Text.age(status.protection().rpo()),
                        objective.orElse("no objective"))
                .markedFor(status, Reason.RPO_MISSED);
    }

    private static Fact window(ClusterStatus status) {
        var recovery = status.protection();
        if (recovery.window().latest().isEmpty()) {
            return new Fact("Recovery window", recovery.newest().isEmpty() ? "none" : UNKNOWN, "")
                    .markedIf(recovery.newest().isEmpty(), Mark.WARNING);
        }
        RecoveryWindow window = recovery.window();
        Instant start = window.start().orElseThrow();
        String detail = "from " + TimeRange.minute(start);
        if (!window.interruptions().isEmpty()) {
            detail += ", " + Text.count(window.interruptions().size(), "interruption");
        }
        if (!window.gaps().isEmpty()) {
            detail = "after " + Text.count(window.gaps().size(), "gap");
        }
        Duration length = Duration.between(start, recovery.windowEnd().orElseThrow());
        return new Fact("Recovery window", Text.age(length), detail)
                .markedIf(!window.gaps().isEmpty(), Mark.WARNING);
    }

    private static Fact archiving(ClusterStatus status) {
        var recovery = status.protection();
        String state;
        if (status.spec().backup().archive().isEmpty()) {
            state = "disabled";
        } else if (recovery.archiveProblem().isPresent()) {
            state = "failing";
        } else {
            state = recovery.archiving() ? "running" : "not running";
        }
        return new Fact(
                        "Archiving",
                        state,
                        recovery.archivedRevision()
                                .map(revision -> "up to revision " + revision)
                                .orElse(""))
                .markedFor(status, Reason.ARCHIVE_FAILING)
                .markedFor(status, Reason.SPOOL_FULL);
    }

    private static Fact snapshot(BackupStatus recovery) {
        return recovery.newest()
                .map(newest ->
                        new Fact(
                                "Last snapshot",
                                recovery.ago(newest.takenAt()),
                                "verified: " + newest.level()))
                .orElse(new Fact("Last snapshot", "none", "", Optional.of(Mark.WARNING)));
    }

    private static Fact drill(ClusterStatus status) {
        var recovery = status.protection();
        return recovery.drill()
                .map(last ->
                        new Fact(
                                "Last drill",
                                last.problem().isPresent() ? "failed" : "passed",
                                recovery.ago(last.at())
                                        + (last.problem().isPresent()
                                                ? ""
                                                : ", took "
                                                        + Text.duration(
                                                                Duration.ofMillis(
                                                                        last.tookMillis())))))
                .orElse(new Fact("Last drill", "never", ""))
                .markedFor(status, Reason.DRILL_FAILED)
                .markedFor(status, Reason.RTO_MISSED);
    }

    private static Fact certificates(ClusterStatus status) {
        if (status.spec() instanceof AdoptedSpec adopted
                && !adopted.access().usesTls()
                && status.certs().earliestExpiry().isEmpty()) {
            return new Fact("Certificates", "none", "no TLS");
        }
        var expiry = status.certs().earliestExpiry();
        var left = expiry.map(time -> Duration.between(status.protection().now(), time));
        var value = left.map(Fact::timeLeft);
        return new Fact(
                        "Certificates",
                        value.orElse(UNKNOWN),
                        expiry.map(TimeRange::day).orElse(""))
                .markedFor(status, Reason.CERTIFICATE_EXPIRING)
                .markedFor(status, Reason.CERTIFICATE_INVALID);
    }

    private static String timeLeft(Duration time) {
        if (time.isNegative()) {
            return "expired";
        }
        return time.toDays() > 2 ? time.toDays() + "d left" : Text.age(time) + " left";
    }

    private Fact markedFor(ClusterStatus status, Reason type) {
        return status.conditions().stream()
                .filter(condition -> condition.reason() == type)
                .findFirst()
                .map(condition -> markedIf(true, Mark.of(condition)))
                .orElse(this);
    }

    private Fact markedIf(boolean applies, Mark wanted) {
        return applies ? new Fact(label, value, detail, Optional.of(wanted)) : this;
    }
}
