package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.status.Health;
import dev.quorate.app.status.MemberStatus;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.app.status.RemediationStatus;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.state.LockManager.Holder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// What a view of a cluster says to a person, and to a program.
///
/// @param wanted how many voters the specification names
/// @param lineage that backups taken now carry; empty while the cluster has no id
/// @param operation who holds the cluster now
/// @param earliestExpiry of a certificate on disk, RFC 3339; empty when there is none
/// @param halfDone how to go on with a creation, restore or destruction that ended early
/// @param advice what a person has to do, where no step of ours helps
public record StatusView(
        String name,
        ClusterView view,
        int wanted,
        String lineage,
        Optional<Holder> operation,
        String earliestExpiry,
        RecoveryStatus protection,
        RemediationStatus automation,
        Optional<String> halfDone,
        Optional<String> advice) {

    Health health() {
        return Health.of(view, wanted);
    }

    private String clusterId() {
        return view.membership().map(list -> "%016x".formatted(list.clusterId())).orElse("");
    }

    public List<MemberStatus> rows() {
        return MemberStatus.of(view, automation.stopped());
    }

    public Table table(boolean wide) {
        return wide ? MemberTable.wide(rows()) : MemberTable.of(rows(), view);
    }

    /// Why members are not well, as far as that is known.
    public List<String> troubles() {
        return rows().stream()
                .flatMap(row ->
                        row
                                .trouble()
                                .map(why -> "note:  %s: %s".formatted(row.label(), why))
                                .stream())
                .flatMap(note -> Text.wrapped(Text.printable(note), "       ").stream())
                .toList();
    }

    Document document() {
        var quorum = view.quorum();
        return new Document()
                .with("name", name)
                .with("reachable", health() != Health.UNKNOWN)
                .with("clusterId", clusterId())
                .with("lineage", nullIfEmpty(lineage))
                .with("health", health().name())
                .with(
                        "quorum",
                        new Document()
                                .with("voters", quorum.voters())
                                .with("healthy", quorum.healthy())
                                .with("need", quorum.need())
                                .with("tolerate", quorum.tolerate()))
                .with(
                        "leader",
                        view.leader().map(leader -> leader.member().id().toString()).orElse(null))
                .with("revision", view.revision())
                .with("confirmed", view.membership().map(Membership::confirmed).orElse(false))
                .with("members", rows().stream().map(MemberStatus::document).toList())
                .with("protection", protection.document())
                .with("certs", new Document().with("earliestExpiry", nullIfEmpty(earliestExpiry)))
                .with("operation", operation.<Object>map(StatusView::document).orElse(null))
                .with("automation", automation.document(view.at()))
                .with("next", next().orElse(null));
    }

    private static Object document(Holder holder) {
        return new Document()
                .with("what", holder.what())
                .with("person", holder.person())
                .with("since", holder.since().toString())
                .with("pid", holder.pid())
                .fields();
    }

    private static @Nullable String nullIfEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    List<String> headline(String version) {
        var lines = new ArrayList<String>();
        lines.add(
                "Cluster  %s   id %s   etcd %s   TLS on"
                        .formatted(
                                name, clusterId().isEmpty() ? "not known" : clusterId(), version));
        lines.add("Health   %s%s".formatted(health(), because()));
        lines.add(
                "Quorum   %s   leader %s"
                        .formatted(
                                view.quorum(),
                                view.leader()
                                        .map(leader -> leader.member().label())
                                        .orElse("none")));
        var alarms = Health.alarms(view);
        lines.add(
                "Data     revision %d%s"
                        .formatted(
                                view.revision(),
                                alarms.isEmpty() ? "" : "   alarms " + String.join(",", alarms)));
        lines.addAll(protection.lines());
        lines.add(
                "Certs    earliest expiry %s"
                        .formatted(earliestExpiry.isEmpty() ? "not known" : earliestExpiry));
        operation.ifPresent(holder ->
                lines.add(
                        "Busy     %s by %s since %s"
                                .formatted(
                                        holder.what(),
                                        holder.person(),
                                        Text.time(holder.since()))));
        lines.addAll(automation.lines(view.at()));
        if (view.membership().map(list -> !list.confirmed()).orElse(false)) {
            lines.add(
                    "View     a member's own (serializable): no read through the quorum succeeded");
        }
        return lines;
    }

    private String because() {
        var bad =
                rows().stream()
                        .filter(row -> row.state() != State.HEALTHY)
                        .map(row -> "%s %s".formatted(row.label(), row.word()))
                        .toList();
        var all = new ArrayList<>(bad);
        if (view.membership().isPresent() && view.voters().size() < wanted) {
            all.add("%d of %d voters are there".formatted(view.voters().size(), wanted));
        }
        return all.isEmpty() ? "" : ": " + String.join(", ", all);
    }

    /// A cluster whose history is not as safe as it should be is as bad as one without a quorum.
    /// One that serves what was never proven is not well.
    public int exitCode() {
        if (health() != Health.UNKNOWN && protection.objectiveMissed()) {
            return ExitCode.CRITICAL;
        }
        return health() == Health.HEALTHY && halfDone.isPresent()
                ? ExitCode.WARNINGS
                : health().exitCode();
    }

    /// Whether a member may only have taken longer than it was given.
    boolean late() {
        return rows().stream()
                .map(MemberStatus::word)
                .anyMatch(Set.of("UNRESPONSIVE", "SLOW")::contains);
    }

    /// What to type next, when something is wrong.
    Optional<String> next() {
        if (halfDone.isPresent()) {
            // Whoever holds the cluster may be about to do just that.
            return operation.isPresent() ? Optional.empty() : halfDone;
        }
        var lost =
                rows().stream()
                        .filter(row -> row.state() == State.LOST || row.state() == State.CORRUPT)
                        .findFirst();
        if (health() == Health.HEALTHY) {
            return protection.next().or(() -> advice);
        }
        if (advice.isPresent()) {
            return advice;
        }
        if (health() == Health.DEGRADED && lost.isPresent()) {
            return Optional.of(
                    "quorate member replace %s -c %s".formatted(lost.get().name(), name));
        }
        return Optional.of("quorate cluster apply -c %s".formatted(name));
    }
}
