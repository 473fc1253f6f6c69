package dev.quorate.cli.restore;

import dev.quorate.Text;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.cli.output.Document;

import java.util.ArrayList;
import java.util.List;

/// What is said of a drill.
public record DrillView(DrillRecord drill) {
    List<String> lines() {
        var lines = new ArrayList<String>();
        lines.add(
                drill.passed()
                        ? "passed: revision %d served by etcd %s, %s keys read back, all equal%s"
                                .formatted(
                                        drill.revision(),
                                        drill.etcdVersion(),
                                        Text.number(drill.keys()),
                                        drill.hashKv() == 0
                                                ? ""
                                                : ", hash %d on all members"
                                                        .formatted(drill.hashKv()))
                        : "FAILED: " + Text.printable(drill.problem().orElseThrow()));
        lines.add("recovery time " + phases());
        if (!drill.compared().isZero()) {
            lines.add(
                    "compared in %s; the scratch cluster is removed"
                            .formatted(Text.seconds(drill.compared())));
        }
        return lines;
    }

    public String phases() {
        var took = drill.took();
        return "%s = fetch %s + rebuild %s + place %s + start %s + prove %s"
                .formatted(
                        Text.seconds(took.total()),
                        Text.seconds(took.fetch()),
                        Text.seconds(took.rebuild()),
                        Text.seconds(took.place()),
                        Text.seconds(took.start()),
                        Text.seconds(took.prove()));
    }

    Document document() {
        return new Document()
                .with("cluster", drill.cluster())
                .with("at", drill.at().toString())
                .with("passed", drill.passed())
                .with("problem", drill.problem().orElse(null))
                .with("target", drill.target())
                .with("base", drill.base().toString())
                .with("lineage", drill.lineage().text())
                .with("revision", drill.revision())
                .with("etcdVersion", drill.etcdVersion())
                .with("members", drill.members())
                .with("keys", drill.keys())
                .with("hashKv", drill.hashKv())
                .with("storedBytes", drill.storedBytes())
                .with(
                        "seconds",
                        RestoreView.seconds(drill.took())
                                .with("compare", RestoreView.seconds(drill.compared())));
    }
}
