package dev.quorate.app.status.model;

import static dev.quorate.app.status.model.Statement.UNKNOWN;

import dev.quorate.Text;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.app.status.model.Statement.Topic;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.stream.Collectors;

/// Composes the [Statement] on each topic of a cluster's status.
record ClusterStatements(ClusterStatus status) {
    /// The share of the quota from which a database needs attention.
    private static final int QUOTA_WARNING_PERCENT = 80;

    Statement on(Topic topic) {
        var backups = new BackupStatements(status.protection(), status.conditions());
        return switch (topic) {
            case VERSION -> version();
            case QUORUM -> quorum();
            case DATABASE -> database();
            case LATENCY -> latency();
            case BACKUPS -> backups.snapshots(status.backup());
            case STORE -> store();
            case SECONDARY -> backups.secondary();
            case WINDOW -> backups.window();
            case RPO -> backups.rpo();
            case DRILL -> backups.drill();
            case PREFLIGHT -> backups.preflight();
            case ARCHIVING -> backups.archiving();
            case CERTIFICATES -> certificates();
            case OPERATION -> operation();
            case DAEMON -> daemon();
        };
    }

    private Statement version() {
        String version = status.etcdVersion();
        return Statement.of(
                Topic.VERSION,
                "etcd %s, %s".formatted(version, status.mode()),
                version,
                status.mode());
    }

    private Statement quorum() {
        if (status.clusterId().isEmpty()) {
            return Statement.of(Topic.QUORUM, UNKNOWN, UNKNOWN, "");
        }
        ClusterStatus.QuorumStatus quorum = status.quorum();
        String leader =
                status.members().stream()
                        .filter(member -> status.leader().filter(member.id()::equals).isPresent())
                        .findFirst()
                        .map(member -> "leader " + member.label())
                        .orElse("no leader");
        String text =
                "%s healthy, %d required, %s"
                        .formatted(status.healthyVoters(), quorum.required(), leader);
        String detail = quorum.required() + " required";
        if (!status.confirmed()) {
            text += " (the member list may be stale)";
            detail += "; may be stale";
        }
        return Statement.of(Topic.QUORUM, text, status.healthyVoters(), detail)
                .markedIf(quorum.healthy() < quorum.voters(), Severity.WARNING)
                .markedFor(status.conditions(), Reason.QUORUM_LOST);
    }

    private Statement database() {
        if (status.databaseSize().isEmpty()) {
            return Statement.of(Topic.DATABASE, UNKNOWN, UNKNOWN, "");
        }
        long bytes = status.databaseSize().get();
        String size = Text.size(bytes);
        String revision = ", revision " + status.revision().map(Object::toString).orElse(UNKNOWN);
        if (status.quotaBytes().isEmpty()) {
            return Statement.of(Topic.DATABASE, size + revision, size, "quota unknown");
        }
        long quota = status.quotaBytes().get();
        long percent = status.quotaUsedPercent().orElseThrow();
        String share = "of %s (%d%%)".formatted(Text.size(quota), percent);
        return Statement.of(Topic.DATABASE, size + " " + share + revision, size, share)
                .markedFor(status.conditions(), Reason.QUOTA_FILLING)
                .markedIf(percent >= QUOTA_WARNING_PERCENT, Severity.WARNING)
                .markedIf(percent >= 100, Severity.CRITICAL);
    }

    private Statement latency() {
        return Statement.of(
                Topic.LATENCY,
                status.performance()
                        .map(Performance::summary)
                        .orElse("unknown: no daemon has measured it in the last 5 minutes"));
    }

    /// Only a bucket or a container can protect its objects.
    private Statement store() {
        boolean protects = StoreAddressParser.unitOf(status.backup().store()).isPresent();
        return Statement.of(Topic.STORE, protects ? status.backup().protection() : "");
    }

    private Statement certificates() {
        if (status.certs().earliestExpiry().isEmpty()) {
            if (status.spec() instanceof AdoptedSpec adopted && !adopted.access().usesTls()) {
                return Statement.of(Topic.CERTIFICATES, "", "none", "no TLS");
            }
            return certificates("earliest expiry unknown", UNKNOWN, "");
        }
        Instant expiry = status.certs().earliestExpiry().get();
        return certificates(
                "earliest expiry " + Text.time(expiry),
                timeLeft(Duration.between(status.protection().now(), expiry)),
                LocalDate.ofInstant(expiry, ZoneOffset.UTC).toString());
    }

    private Statement certificates(String text, String value, String detail) {
        return Statement.of(Topic.CERTIFICATES, text, value, detail)
                .markedFor(status.conditions(), Reason.CERTIFICATE_EXPIRING)
                .markedFor(status.conditions(), Reason.CERTIFICATE_INVALID);
    }

    private static String timeLeft(Duration time) {
        if (time.isNegative()) {
            return "expired";
        }
        return time.toDays() > 2 ? time.toDays() + "d left" : Text.age(time) + " left";
    }

    private Statement operation() {
        Optional<String> text =
                status.operation()
                        .map(running ->
                                "%s, started by %s at %s"
                                        .formatted(
                                                running.command(),
                                                running.user(),
                                                Text.time(running.since())));
        return Statement.of(Topic.OPERATION, text.orElse(""));
    }

    private Statement daemon() {
        String decisions =
                status.openDecisions().stream()
                        .map(decision -> "; " + decision.text())
                        .collect(Collectors.joining());
        Optional<String> text =
                status.automation()
                        .daemonPid()
                        .map(pid -> "running (pid %d)%s".formatted(pid, decisions));
        return Statement.of(Topic.DAEMON, text.orElse(""));
    }
}
