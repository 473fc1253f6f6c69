package dev.quorate.web.pages;

import dev.quorate.Text;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.app.status.model.Statement;
import dev.quorate.app.status.model.Statement.Topic;
import dev.quorate.restore.revert.ChangeSpan;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// One value of a cluster's status, shown as a table cell or as a tile.
///
/// @param mark present if the value needs attention
record Fact(String label, String value, String detail, Optional<Mark> mark) {
    private static final String UNKNOWN = "unknown";

    Fact(String label, String value, String detail) {
        this(label, value, detail, Optional.empty());
    }

    /// Returns the columns of the overview.
    static List<Fact> summary(ClusterStatus status) {
        return Stream.of(
                        Topic.QUORUM,
                        Topic.VERSION,
                        Topic.DATABASE,
                        Topic.RPO,
                        Topic.WINDOW,
                        Topic.DRILL,
                        Topic.CERTIFICATES)
                .map(topic -> of(status.statement(topic)))
                .toList();
    }

    static List<Fact> recovery(ClusterStatus status) {
        return Stream.of(Topic.RPO, Topic.WINDOW, Topic.ARCHIVING, Topic.BACKUPS, Topic.DRILL)
                .map(topic -> of(status.statement(topic)))
                .toList();
    }

    /// Returns the short form of a statement.
    private static Fact of(Statement statement) {
        return new Fact(
                label(statement.topic()),
                statement.value(),
                statement.detail(),
                statement.severity().map(Mark::of));
    }

    /// Returns the label for the full text, which must not repeat the text's first words.
    static String heading(Topic topic) {
        return switch (topic) {
            case BACKUPS -> "Backups";
            case RPO -> "Data at risk";
            case DRILL -> "Drills";
            default -> label(topic);
        };
    }

    private static String label(Topic topic) {
        return switch (topic) {
            case VERSION -> "Version";
            case QUORUM -> "Quorum";
            case DATABASE -> "Database";
            case LATENCY -> "Latency";
            case BACKUPS -> "Last snapshot";
            case STORE -> "Store";
            case SECONDARY -> "Secondary store";
            case WINDOW -> "Recovery window";
            case RPO -> "RPO";
            case DRILL -> "Last drill";
            case PREFLIGHT -> "Preflight";
            case ARCHIVING -> "Archiving";
            case CERTIFICATES -> "Certificates";
            case OPERATION -> "Operation";
            case DAEMON -> "Daemon";
        };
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

    private Fact markedIf(boolean applies, Mark wanted) {
        return applies ? new Fact(label, value, detail, Optional.of(wanted)) : this;
    }
}
