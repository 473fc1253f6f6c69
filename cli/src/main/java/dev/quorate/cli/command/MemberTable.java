package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Prints the member table of `cluster status` and `member list`.
public final class MemberTable {
    private MemberTable() {}

    /// Prints the table, followed by the known causes of member failures.
    public static void print(Terminal terminal, List<MemberStatus> members, Format format) {
        var wide = format == Format.WIDE;
        var headings =
                new ArrayList<>(
                        List.of(
                                "MEMBER",
                                "ENDPOINT",
                                "ROLE",
                                "STATE",
                                "VERSION",
                                "DB SIZE",
                                "LAG"));
        if (wide) {
            headings.addAll(
                    List.of(
                            "ID", "HOST", "IN USE", "TERM", "INDEX", "APPLIED", "UPTIME",
                            "ALARMS"));
        }
        var table = new Table(headings.toArray(String[]::new));
        members.forEach(member ->
                table.row(cells(member).subList(0, headings.size()).toArray(String[]::new)));
        terminal.data(table, "The members are unknown, because none responded.");
        for (var member : members) {
            member.problem()
                    .map(problem ->
                            Text.printable("note:  %s: %s".formatted(member.label(), problem)))
                    .ifPresent(note -> Text.wrapped(note, "       ").forEach(terminal::note));
        }
    }

    private static List<String> cells(MemberStatus member) {
        return List.of(
                member.label(),
                cell(member.clientUrl().map(url -> url.replaceFirst("^https?://", ""))),
                cell(member.knownRole()),
                member.state() == MemberStatus.State.CRASHED
                        ? "down"
                        : member.state().name().toLowerCase(Locale.ROOT),
                cell(member.version()),
                cell(member.dbSize().map(Text::size)),
                cell(member.lag()),
                member.id(),
                member.host(),
                cell(member.dbSizeInUse().map(Text::size)),
                cell(member.raft().raftTerm()),
                cell(member.raft().raftIndex()),
                cell(member.raft().appliedIndex()),
                cell(member.uptime().map(Text::age)),
                String.join(",", member.alarms()));
    }

    private static String cell(Optional<?> value) {
        return value.map(Object::toString).orElse("");
    }
}
