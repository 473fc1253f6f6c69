package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.observe.MemberUrls;
import dev.quorate.net.Urls;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Prints the member table of `cluster status` and `member list`.
public final class MemberTable {
    private static final List<String> HEADINGS =
            List.of(
                    "MEMBER",
                    "HOST",
                    "ENDPOINT",
                    "ROLE",
                    "STATE",
                    "VERSION",
                    "DB SIZE",
                    "LAG",
                    "ID",
                    "IN USE",
                    "TERM",
                    "INDEX",
                    "APPLIED",
                    "UPTIME",
                    "ALARMS");
    private static final List<String> DISPENSABLE =
            List.of("VERSION", "ENDPOINT", "DB SIZE", "LAG");

    /// The notes share about four rows.
    private static final int NOTES_LENGTH_MAX = 300;

    private MemberTable() {}

    /// Prints the table, followed by the known causes of member failures.
    public static void print(Terminal terminal, List<MemberStatus> members, Format format) {
        lines(members, format).forEach(terminal::data);
        notes(members, format).forEach(terminal::note);
    }

    /// Returns the table. If it is wider than a status screen, it loses columns.
    public static List<String> lines(List<MemberStatus> members, Format format) {
        if (members.isEmpty()) {
            return List.of("The members are unknown, because none responded.");
        }
        if (format == Format.WIDE) {
            return table(members, HEADINGS);
        }
        var headings = new ArrayList<>(HEADINGS.subList(0, HEADINGS.indexOf("ID")));
        for (String column : DISPENSABLE) {
            if (table(members, headings).stream()
                    .anyMatch(row -> row.length() > Text.SCREEN_COLUMNS)) {
                headings.remove(column);
            }
        }
        return table(members, headings);
    }

    private static List<String> table(List<MemberStatus> members, List<String> headings) {
        var table = new Table(headings.toArray(String[]::new));
        for (MemberStatus member : members) {
            List<String> cells = cells(member);
            table.row(
                    headings.stream()
                            .map(heading -> cells.get(HEADINGS.indexOf(heading)))
                            .toArray(String[]::new));
        }
        return table.lines();
    }

    /// Returns the known causes of member failures, once for all members that have the same.
    public static List<String> notes(List<MemberStatus> members, Format format) {
        var affected = new LinkedHashMap<String, List<String>>();
        for (MemberStatus member : members) {
            member.problem()
                    .ifPresent(problem ->
                            affected.computeIfAbsent(problem.text(), _ -> new ArrayList<>())
                                    .add(member.label()));
        }
        var lines = new ArrayList<String>();
        affected.forEach((problem, names) -> {
            String note =
                    Text.printable("note:  %s: %s".formatted(String.join(", ", names), problem));
            if (format != Format.WIDE) {
                note =
                        Text.shortened(
                                note,
                                Math.max(Text.SCREEN_COLUMNS, NOTES_LENGTH_MAX / affected.size()));
            }
            lines.addAll(Text.wrapped(note, "       ", Text.SCREEN_COLUMNS));
        });
        return lines;
    }

    /// Returns the member's host for the table. Without access to the hosts of an adopted cluster,
    /// the peer URL names the machine.
    private static String host(MemberStatus member) {
        if (!member.host().isEmpty()) {
            return member.host();
        }
        return cell(
                MemberUrls.parse(member.peerUrl().stream().toList()).findFirst().map(Urls::host));
    }

    private static List<String> cells(MemberStatus member) {
        return List.of(
                member.label(),
                host(member),
                cell(member.clientUrl().map(url -> url.replaceFirst("^https?://", ""))),
                cell(member.knownRole()),
                member.state().name().toLowerCase(Locale.ROOT),
                cell(member.version()),
                cell(member.dbSize().map(Text::size)),
                cell(member.lag()),
                member.id(),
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
