package dev.quorate.web.pages;

import dev.quorate.Text;
import dev.quorate.app.activity.KeyUsage;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Statement;

import java.util.List;

/// The two rows of sizes on the Keys page. Each row has one source, and its first size is the sum
/// of the others.
final class KeyFacts {
    private KeyFacts() {}

    static List<Fact> of(KeyUsage.Database database, ClusterStatus status) {
        Statement size = status.statement(Statement.Topic.DATABASE);
        return List.of(
                new Fact("Size", size.value(), size.detail(), size.severity().map(Mark::of)),
                new Fact(
                        "In use",
                        Text.size(database.inUseBytes()),
                        "keys, old versions and overhead"),
                new Fact(
                        "Free pages", Text.size(database.freeBytes()), "freed by defragmentation"));
    }

    static List<Fact> of(KeyUsage.Snapshot snapshot) {
        KeyUsage.Size total = snapshot.total();
        String keys = Text.number(total.keys()) + (total.keys() == 1 ? " key" : " keys");
        return List.of(
                new Fact("Size", Text.size(snapshot.bytes()), "uncompressed"),
                new Fact("Keys and values", Text.size(total.bytes()), keys),
                new Fact("Old versions", Text.size(total.historyBytes()), "freed by compaction"),
                new Fact(
                        "Overhead",
                        Text.size(snapshot.overheadBytes()),
                        "unused space and etcd's own records"));
    }
}
