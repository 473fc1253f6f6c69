package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.NeededKey;
import dev.quorate.Remedy;
import dev.quorate.app.ResultJson.NullIfEmpty;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The result of `cluster status`.
///
/// @param mode `managed` or `adopted`
/// @param clusterId empty if no member returned the member list
/// @param lineage the lineage that a backup taken now would belong to
/// @param conditions most severe first
/// @param incidents the conditions, grouped by their cause
/// @param quorum has no voters, and is `null` in JSON, if no member returned the member list
/// @param leader the leader's member ID
/// @param revision empty if no member responded
/// @param confirmed whether the member list was confirmed by a linearizable read
/// @param performance empty unless a daemon has recently read the members' metrics
/// @param operation the operation that holds the cluster lock
/// @param next the commands that the operator should run next, one per line
public record ClusterStatus(
        String name,
        String mode,
        boolean reachable,
        @JsonSerialize(using = NullIfEmpty.class) String clusterId,
        Optional<LineageId> lineage,
        Health health,
        List<Condition> conditions,
        List<Incident> incidents,
        @JsonSerialize(using = NullIfUnknown.class) QuorumStatus quorum,
        @JsonProperty("leaderId") Optional<String> leader,
        Optional<Long> revision,
        @JsonProperty("membershipConfirmed") boolean confirmed,
        List<MemberStatus> members,
        Optional<Performance> performance,
        BackupTarget backup,
        BackupStatus protection,
        Certificates certs,
        Optional<RunningOperation> operation,
        RemediationStatus automation,
        Optional<Remedy> next) {
    /// The quorum arithmetic. `failureTolerance` is negative if quorum is lost. With a
    /// `MemberUnreachable` condition, it and `healthy` are lower bounds.
    public record QuorumStatus(int voters, int healthy, int required, int failureTolerance) {}

    static final class NullIfUnknown extends ValueSerializer<QuorumStatus> {
        @Override
        public void serialize(
                QuorumStatus quorum, JsonGenerator json, SerializationContext context) {
            context.writeValue(json, quorum.voters() == 0 ? null : quorum);
        }
    }

    /// The address of the backup store, and whether new backups are encrypted.
    ///
    /// @param protection as of the last scan, such as `versioned, locked for 30 days`
    public record BackupTarget(
            String store,
            boolean encrypted,
            @JsonProperty("storeProtection") String protection,
            @JsonIgnore NeededKey key) {}

    /// The earliest expiry among the cluster's certificates in the state directory.
    public record Certificates(Optional<Instant> earliestExpiry) {}

    /// An operation in progress, and the user and process that run it.
    public record RunningOperation(String command, String user, Instant since, long pid) {}

    /// Returns the statements that have a text, in the order of their topics.
    @JsonProperty("statements")
    public List<Statement> statements() {
        return Stream.of(Statement.Topic.values())
                .map(this::statement)
                .filter(statement -> !statement.text().isEmpty())
                .toList();
    }

    public Statement statement(Statement.Topic topic) {
        return new ClusterStatements(this).on(topic);
    }

    /// Returns the daemon's actions, waits and refusals, except those that an incident explains.
    public List<DaemonDecision> openDecisions() {
        return automation.decision().stream()
                .flatMap(DaemonDecision::all)
                .filter(decision -> !decision.healthy() && !explains(decision))
                .toList();
    }

    public String etcdVersion() {
        return knownEtcdVersion().orElse("unknown");
    }

    /// Returns the etcd version in the spec or, for an adopted cluster, those that its members
    /// report.
    Optional<String> knownEtcdVersion() {
        Optional<EtcdVersion> desired = spec().desiredVersion();
        if (desired.isPresent()) {
            return desired.map(EtcdVersion::toString);
        }
        return members.stream()
                .flatMap(member -> member.version().stream())
                .distinct()
                .sorted()
                .reduce((one, other) -> one + "/" + other);
    }

    /// Returns whether an incident already says what the daemon has decided.
    public boolean explains(DaemonDecision decision) {
        if (has(Condition.Reason.MANAGER_STARVED)) {
            return true;
        }
        return decision.reason()
                .filter(code ->
                        code.equals("PAUSED")
                                ? has(Condition.Reason.REPAIR_PAUSED)
                                : (code.startsWith("QUORUM_") || code.equals("STALE_VIEW"))
                                        && incidents.stream()
                                                .anyMatch(each -> each.impact().isPresent()))
                .isPresent();
    }

    /// Returns the commands that no incident lists, one per line.
    public Remedy unlisted(Remedy remedy) {
        Remedy listed =
                incidents.stream().flatMap(each -> each.next().stream()).collect(Remedy.inOrder());
        return remedy.without(listed.steps()::contains);
    }

    public boolean has(Condition.Reason type) {
        return conditions.stream().anyMatch(condition -> condition.reason() == type);
    }

    /// Returns the healthy voters, such as `2/3`, or `at least 2/3` if some only did not answer
    /// this machine.
    public String healthyVoters() {
        var lowerBound =
                quorum.healthy() > 0
                        && quorum.healthy() < quorum.voters()
                        && (has(Condition.Reason.MEMBER_UNREACHABLE)
                                || (quorum.failureTolerance() < 0
                                        && !has(Condition.Reason.QUORUM_LOST)));
        return (lowerBound ? "at least " : "") + quorum.healthy() + "/" + quorum.voters();
    }

    /// Returns the size of the largest database, because etcd enforces the quota per member.
    public Optional<Long> databaseSize() {
        return members.stream()
                .flatMap(member -> member.dbSize().stream())
                .max(Comparator.naturalOrder());
    }

    /// Returns the share of the quota that the largest database takes.
    public Optional<Long> quotaUsedPercent() {
        return databaseSize().flatMap(bytes -> quotaBytes().map(quota -> bytes * 100 / quota));
    }

    /// Returns the quota in the spec or, for an adopted cluster, in the members' metrics.
    public Optional<Long> quotaBytes() {
        return spec().desiredSettings()
                .map(ClusterSpec.EtcdSettings::quotaBytes)
                .or(() -> performance.flatMap(Performance::quotaBytes));
    }

    public ClusterSpec spec() {
        return protection.spec();
    }
}
