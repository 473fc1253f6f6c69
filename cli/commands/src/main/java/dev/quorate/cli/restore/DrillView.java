package dev.quorate.cli.restore;

import dev.quorate.Text;
import dev.quorate.app.drill.DrillResult;
import dev.quorate.app.drill.KitCheck;
import dev.quorate.cli.output.Table;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Formats drill results as text.
final class DrillView {
    private DrillView() {}

    static List<String> lines(DrillResult drill) {
        var lines = new ArrayList<String>();
        lines.add(
                drill.passed()
                        ? "Drill passed: restored revision %d on etcd %s and verified %s"
                                .formatted(
                                        drill.revision(),
                                        drill.etcdVersion(),
                                        Text.count(drill.keys(), "key"))
                        : "Drill FAILED: " + Text.printable(drill.problem().orElseThrow().text()));
        lines.add(recoveryTime(drill));
        lines.addAll(kubernetes(drill));
        if (!drill.seconds().compare().isZero()) {
            lines.add(
                    "Keys compared in %s. The scratch cluster was removed."
                            .formatted(Text.duration(drill.seconds().compare())));
        }
        return lines;
    }

    static List<String> lines(KitCheck.Result kit) {
        var lines = new ArrayList<String>();
        lines.add("The recovery kit opens the newest backup and the escrow in " + kit.store());
        lines.add("  Newest backup  " + kit.newestBackup());
        lines.add("  Escrow         written " + Text.time(kit.escrowWrittenAt()));
        lines.add(
                "  Retained       opens %d of %s"
                        .formatted(
                                kit.opened(),
                                Text.count(kit.opened() + kit.unopened().size(), "backup")));
        for (KitCheck.Unopened each : kit.unopened()) {
            lines.add(
                    "  Cannot open    %s: %s"
                            .formatted(each.backup(), Text.printable(each.reason())));
        }
        return lines;
    }

    /// Formats a history that is not empty.
    static List<String> lines(DrillResult.History history) {
        var last = history.items().getFirst();
        var age = Text.ago(Duration.ofSeconds(history.lastAgeSeconds().orElseThrow()));
        var table =
                new Table(
                        "STARTED",
                        "RESULT",
                        "DURATION",
                        "REVISION",
                        "KEYS",
                        "MEMBERS",
                        "BACKUP",
                        "TARGET");
        for (var drill : history.items().reversed()) {
            table.row(
                    Text.time(drill.at()),
                    (drill.passed() ? "passed" : "failed")
                            + (drill.equals(last) ? " (latest)" : ""),
                    Text.duration(drill.seconds().phases().total()),
                    Long.toString(drill.revision()),
                    Text.number(drill.keys()),
                    Integer.toString(drill.members()),
                    drill.base(),
                    drill.target());
        }
        var lines = new ArrayList<String>();
        lines.add(
                last.passed()
                        ? "Last drill passed %s".formatted(age)
                        : "Last drill FAILED %s: %s"
                                .formatted(
                                        age, Text.printable(last.problem().orElseThrow().text())));
        lines.add(recoveryTime(last));
        lines.addAll(kubernetes(last));
        lines.add("");
        lines.addAll(table.lines());
        return lines;
    }

    private static List<String> kubernetes(DrillResult drill) {
        if (drill.kubernetes().isEmpty()) {
            return List.of();
        }
        var found = drill.kubernetes().get();
        var lines = new ArrayList<String>();
        lines.add(
                "Kubernetes objects: %s of %s decoded%s"
                        .formatted(
                                Text.number(found.decoded()),
                                Text.number(found.objects()),
                                found.decrypted() == 0
                                        ? ""
                                        : ", %s decrypted with the saved keys"
                                                .formatted(Text.number(found.decrypted()))));
        found.limitations().forEach(line -> lines.add("  " + line));
        var files =
                found.files().stream()
                        .map(saved ->
                                "%s saved %s (%s before the drill)"
                                        .formatted(
                                                Text.printable(saved.node()),
                                                Text.time(saved.savedAt()),
                                                Text.age(
                                                        Duration.between(
                                                                saved.savedAt(), drill.at()))))
                        .toList();
        lines.add(
                "Control plane files: "
                        + (files.isEmpty() ? "none saved" : String.join(", ", files)));
        return lines;
    }

    /// Returns the line that splits up the time of the whole command, of which the recovery time is
    /// only a part.
    static String totalTime(DrillResult drill, Duration planning, Duration total) {
        Duration recovery = drill.seconds().phases().total();
        Duration comparison = drill.seconds().compare();
        Duration rest = total.minus(planning).minus(recovery).minus(comparison);
        return "Total time: %s (plan %s, recovery %s, key comparison %s, cleanup and preflight %s)"
                .formatted(
                        Text.duration(total),
                        Text.duration(planning),
                        Text.duration(recovery),
                        Text.duration(comparison),
                        Text.duration(rest.isNegative() ? Duration.ZERO : rest));
    }

    private static String recoveryTime(DrillResult drill) {
        return (drill.passed() ? "Recovery time: " : "Elapsed time: ")
                + drill.seconds().phases().text(true);
    }
}
