package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.status.MemberStatus;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;

import java.time.Duration;
import java.util.List;

/// The members of a cluster as a person reads them.
final class MemberTable {
    private MemberTable() {}

    static Table of(List<MemberStatus> rows, ClusterView view) {
        var table =
                new Table(
                                "MEMBER", "ID", "HOST", "ROLE", "STATE", "VERSION", "DB", "IN USE",
                                "LAG", "UP")
                        .fitting(Format.TABLE, "HOST");
        for (var row : rows) {
            var said = row.said();
            table.row(
                    row.name(),
                    row.id(),
                    row.hostName(),
                    row.role(),
                    row.word(),
                    said.map(Answered::version).orElse(""),
                    said.map(s -> Text.size(s.dbSize())).orElse(""),
                    said.map(s -> Text.size(s.dbSizeInUse())).orElse(""),
                    said.map(s -> Long.toString(lag(s, view))).orElse(""),
                    row.host()
                            .flatMap(HostView::runningSince)
                            .map(since -> Text.age(Duration.between(since, view.at())))
                            .orElse(""));
        }
        return table;
    }

    /// How many entries of the log others have applied and it has not.
    private static long lag(Answered said, ClusterView view) {
        return Math.max(0, view.appliedIndexMax() - said.appliedIndex());
    }

    static Table wide(List<MemberStatus> rows) {
        var table =
                new Table(
                        "MEMBER",
                        "ID",
                        "HOST",
                        "ROLE",
                        "STATE",
                        "VERSION",
                        "DB",
                        "IN USE",
                        "TERM",
                        "INDEX",
                        "APPLIED",
                        "CLIENT URL",
                        "ALARMS");
        for (var row : rows) {
            var said = row.said();
            table.row(
                    row.name(),
                    row.id(),
                    row.hostName(),
                    row.role(),
                    row.word(),
                    said.map(Answered::version).orElse(""),
                    said.map(s -> Text.size(s.dbSize())).orElse(""),
                    said.map(s -> Text.size(s.dbSizeInUse())).orElse(""),
                    said.map(s -> Long.toString(s.raftTerm())).orElse(""),
                    said.map(s -> Long.toString(s.raftIndex())).orElse(""),
                    said.map(s -> Long.toString(s.appliedIndex())).orElse(""),
                    row.host().map(at -> at.host().clientUrl()).orElse(""),
                    said.map(s -> String.join(",", s.alarms())).orElse(""));
        }
        return table;
    }
}
