package dev.quorate.restore.rescue.read;

import dev.quorate.Problem;
import dev.quorate.backup.snapshot.bolt.MetaPage;
import dev.quorate.manager.observe.data.DataCheck.Finding;
import dev.quorate.manager.observe.data.DataCheck.Scope;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Finds the damage in a member's files that etcd cannot repair.
///
/// This is less than a rescue reports as [Damage]. etcd cuts off a torn write at the end of its
/// log, uses the other meta page or an older `.snap` file, completes the installation of a
/// snapshot, rebuilds a missing database from a whole log, and ignores leftover files.
public final class FatalDamage {
    private final StoppedMember member;
    private final RaftLog log;

    private FatalDamage(StoppedMember member) {
        this.member = member;
        this.log = member.log();
    }

    /// @throws IOException if the files are unreadable or of an unknown minor version, or the log
    ///   is in another directory
    public static Optional<Finding> find(Path directory) throws IOException {
        try (var member = StoppedMember.open(directory)) {
            return new FatalDamage(member).find();
        }
    }

    private Optional<Finding> find() throws IOException {
        if (has(Damage.Kind.LOG_MISSING)) {
            throw new IOException("the data has no log files");
        }
        Optional<String> line = member.version();
        if (line.isPresent() && !EtcdVersion.ofLine(line.get()).known()) {
            throw new IOException("Quorate does not know the files of etcd " + line.get());
        }
        if (member.brokenLog().isPresent()) {
            return member.brokenLog().map(problem -> new Finding(Scope.LOG, problem.text()));
        }
        Optional<Problem> inDatabase = inDatabase("db");
        if (inDatabase.isPresent()) {
            return inDatabase.map(problem -> new Finding(Scope.DATABASE, problem.text()));
        }
        return betweenFiles().map(problem -> new Finding(Scope.ALL, problem.text()));
    }

    private boolean has(Damage.Kind kind) {
        return member.damage().stream().anyMatch(found -> found.kind() == kind);
    }

    private Optional<Problem> inDatabase(String name) throws IOException {
        Optional<Database> file = member.database(name);
        if (file.isEmpty() || file.get().size() == 0) {
            return Optional.empty();
        }
        return inPages(file.get())
                .map(problem -> "member/snap/%s %s".formatted(name, problem))
                .map(Problem::new);
    }

    private static Optional<Problem> inPages(Database database) throws IOException {
        List<MetaPage> metas = database.pages().metas();
        if (metas.isEmpty()) {
            return Optional.of(new Problem("has no valid meta page"));
        }
        if (database.size() < metas.getFirst().usedBytes()) {
            return Optional.of(new Problem("is truncated"));
        }
        if (!Tree.whole(database, metas.getFirst().rootPage())) {
            return Optional.of(new Problem("has damaged pages"));
        }
        return Optional.empty();
    }

    /// Checks that the database, the Raft snapshot and the log continue each other.
    private Optional<Problem> betweenFiles() throws IOException {
        long applied = appliedIndex();
        long snapshot = log.snapshot();
        if (applied < snapshot) {
            // etcd then installs the database that the leader has sent
            // (`server/storage/backend.go`, RecoverSnapshotBackend).
            String received = "%016x.snap.db".formatted(snapshot);
            if (member.database(received).isPresent()) {
                return inDatabase(received);
            }
            return Optional.of(
                    new Problem(
                            "member/snap/db is missing or older than the Raft snapshot at entry "
                                    + snapshot));
        }
        if (log.lastIndex() < applied) {
            return Optional.of(
                    new Problem(
                            "the log ends at entry %d, but the database has applied entry %d"
                                    .formatted(log.lastIndex(), applied)));
        }
        // Only a torn write is left as damage here, and etcd discards the records after it.
        if (!has(Damage.Kind.LOG_DAMAGED) && log.reach(applied) < log.commit()) {
            return Optional.of(
                    new Problem("the log lacks the committed entry " + (log.reach(applied) + 1)));
        }
        if (member.lacksRaftSnapshots() && log.reach(0) < snapshot) {
            return Optional.of(
                    new Problem(
                            "member/snap has no readable .snap file, and the log does not begin at"
                                    + " entry 1"));
        }
        return Optional.empty();
    }

    private long appliedIndex() throws IOException {
        Optional<Database> database = member.database("db");
        if (database.isEmpty()) {
            return 0;
        }
        return database.get().current().map(Tree::index).orElse(0L);
    }
}
