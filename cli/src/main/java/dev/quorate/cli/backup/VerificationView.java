package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.backup.verify.RepositoryProblem;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.Table;

import java.util.ArrayList;
import java.util.List;

/// What a look at a store says to a person, and to a program.
///
/// @param store that was looked at
/// @param whole whether segments were looked at, too
record VerificationView(
        VerificationReport findings, String cluster, StoreOptions store, boolean whole) {
    void print(Terminal terminal) {
        var table = new Table("ID", "REVISION", "LEVEL", "RESULT");
        for (var verdict : findings.verdicts()) {
            table.row(
                    verdict.backup().id().toString(),
                    Long.toString(verdict.backup().manifest().revision()),
                    verdict.level().text(),
                    result(verdict));
        }
        terminal.data(table);
        if (whole) {
            terminal.data(
                    "%d segments of the archive, %s read in all"
                            .formatted(findings.segments(), Text.size(findings.bytes())));
        }
        findings.verdicts().forEach(verdict -> note(verdict, terminal));
        findings.problems().forEach(problem -> print(problem, terminal));
        findings.awaited().forEach(hole -> terminal.note(awaited(hole)));
        if (!findings.ok()) {
            terminal.note(
                    store.completed(
                            findings.good()
                                    .map(id ->
                                            "the newest backup with nothing against it is %1$s: quorate restore plan -c %2$s --to-snapshot %1$s --as NAME --local 3"
                                                    .formatted(id, cluster))
                                    .orElse(
                                            "there is no good backup: if the cluster still serves, quorate backup now -c %s; else look for another copy of the store"
                                                    .formatted(cluster))));
        }
    }

    private String awaited(Hole hole) {
        return "revisions %d to %d of lineage %s cannot be brought back yet: the archive has begun ahead of its snapshot; how far that is: quorate backup archive status -c %s"
                .formatted(hole.first(), hole.last(), hole.lineage(), cluster);
    }

    private static String result(Verdict verdict) {
        if (verdict.ok()) {
            return "ok";
        }
        return verdict.level() == VerificationLevel.DAMAGED ? "DAMAGED" : "DISPUTED";
    }

    private static void note(Verdict verdict, Terminal terminal) {
        verdict.note()
                .ifPresent(note ->
                        terminal.note(
                                "%s is proven %s only: %s"
                                        .formatted(
                                                verdict.backup().id(),
                                                verdict.level().text(),
                                                Text.printable(note))));
    }

    private static void print(RepositoryProblem problem, Terminal terminal) {
        terminal.note("%s: %s".formatted(problem.object(), Text.printable(problem.problem())));
        problem.affected()
                .forEach(hole ->
                        terminal.note(
                                "  revisions %d to %d of lineage %s cannot be brought back"
                                        .formatted(hole.first(), hole.last(), hole.lineage())));
    }

    Document document() {
        var items = new ArrayList<Document>();
        findings.verdicts().forEach(verdict -> items.add(document(verdict)));
        findings.problems().stream()
                .filter(problem -> !ofBackup(problem))
                .forEach(problem -> items.add(document(problem)));
        return Document.items(items)
                .with("segments", findings.segments())
                .with("bytes", findings.bytes())
                .with("awaitedRevisions", lost(findings.awaited()))
                .with("good", findings.good().map(Object::toString).orElse(null));
    }

    private boolean ofBackup(RepositoryProblem problem) {
        return findings.verdicts().stream()
                .anyMatch(verdict -> verdict.backup().id().toString().equals(problem.object()));
    }

    private Document document(Verdict verdict) {
        var id = verdict.backup().id().toString();
        var lost =
                findings.problems().stream()
                        .filter(problem -> problem.object().equals(id))
                        .flatMap(problem -> problem.affected().stream())
                        .toList();
        return new Document()
                .with("id", id)
                .with("level", verdict.level().text())
                .with("ok", verdict.ok())
                .with("problem", verdict.problem().orElse(null))
                .with("affects", verdict.ok() ? List.of() : List.of(id))
                .with("lostRevisions", lost(lost))
                .with("note", verdict.note().orElse(null));
    }

    private static Document document(RepositoryProblem problem) {
        return new Document()
                .with("id", problem.object())
                .with("level", VerificationLevel.DAMAGED.text())
                .with("ok", false)
                .with("problem", problem.problem())
                .with("affects", List.of())
                .with("lostRevisions", lost(problem.affected()))
                .with("note", null);
    }

    static List<Object> lost(List<Hole> holes) {
        return holes.stream()
                .<Object>map(hole ->
                        new Document()
                                .with("lineage", hole.lineage().text())
                                .with("firstRevision", hole.first())
                                .with("lastRevision", hole.last())
                                .fields())
                .toList();
    }
}
