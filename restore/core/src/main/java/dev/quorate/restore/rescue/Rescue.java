package dev.quorate.restore.rescue;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.rescue.RescueResult.Doubtful;
import dev.quorate.restore.rescue.RescueResult.Lost;
import dev.quorate.restore.rescue.read.Damage;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.RaftRequest.Kind;
import dev.quorate.restore.rescue.read.StoppedMember;
import dev.quorate.restore.rescue.read.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes a verified snapshot file from the data directories of one cluster's stopped members, even
/// if etcd cannot start on them.
///
/// A rescue chooses a base, lets a real etcd replay the Raft log on it ([ScratchEtcd]), and
/// compares the result with the records on the surviving database pages ([ReplayCheck]).
///
/// 1. Merge the readable log entries of all members, and collect the trees of their databases. A
///    [Tree] is what has survived of one commit.
/// 2. Try the bases that lose no key ([ExactRescue]): each recent whole tree, beginning with the
///    one that the log continues furthest, and then an empty database if the log begins with the
///    cluster. The first replay that passes the comparison is the result.
/// 3. Otherwise, build a base from the surviving records up to an anchor, which is a log entry with
///    a known revision ([PartialRescue]). If the replay differs, try a later anchor, unless
///    revisions were reused. The last replay is the result even if it differs. Doubtful keys are
///    included only on request.
/// 4. Write the file, verify its structure, and report a [Verdict] with the known losses. Data with
///    a CORRUPT alarm or a wrong checksum is always [Verdict#UNPROVEN].
///
/// A replay ends at a gap in the log. It includes entries that are not marked as committed, because
/// clients may have seen an acknowledgment.
///
/// **There is no point of no return.** The directories are only read, and the rescue writes only
/// temporary files and the snapshot file. Restoring that file is a separate procedure.
public final class Rescue {

    /// Finds or installs etcd. A rescue without requests to replay does not need it.
    public interface Binaries {
        EtcdBinaries get() throws IOException, InterruptedException;
    }

    /// @param version the minor version of the data, such as `3.6`
    /// @param lastIndex the last log entry that may be used
    /// @param work has room for two more copies of the database
    public record Options(
            String version,
            Binaries etcd,
            boolean includeDoubtful,
            long lastIndex,
            TemporaryDirectory work) {}

    final Options options;
    final Path file;
    final Arena arena;
    final RaftLog log;
    final List<Tree> trees;
    final List<Database> databases;
    final Set<String> members;
    private final boolean declaredCorrupt;
    private @Nullable Anchors anchors;

    private Rescue(List<StoppedMember> directories, Options options, Path file, Arena arena) {
        this.options = options;
        this.file = file;
        this.arena = arena;
        log = RaftLog.merge(directories.stream().map(StoppedMember::log).toList(), arena);
        trees = directories.stream().flatMap(each -> each.trees().stream()).toList();
        databases = directories.stream().flatMap(each -> each.databases().stream()).toList();
        declaredCorrupt = directories.stream().anyMatch(StoppedMember::declaredCorrupt);
        members =
                directories.stream()
                        .map(each -> Long.toHexString(each.log().memberId()))
                        .collect(Collectors.toSet());
    }

    /// Rescues the data. A salvaged file may have no keys.
    ///
    /// @param file is replaced if it exists
    /// @throws OperatorException [Failure#MISMATCH] if no valid file can be made
    public static RescueResult run(List<StoppedMember> directories, Options options, Path file)
            throws IOException, InterruptedException {
        try (var arena = Arena.ofConfined()) {
            var rescue = new Rescue(directories, options, file, arena);
            Optional<RescueResult> exact = new ExactRescue(rescue).run();
            if (exact.isPresent()) {
                return exact.get();
            }
            return new PartialRescue(rescue).run();
        } catch (SnapshotException damaged) {
            throw invalid(damaged.finding());
        } catch (InternalError fault) {
            throw unreadable(fault);
        }
    }

    /// Returns the damage in the files, and any that only their comparison with the log shows.
    public static List<Damage> diagnose(StoppedMember directory) throws IOException {
        var damage = new ArrayList<>(directory.damage());
        RaftLog log = directory.log();
        Optional<Tree> tree = directory.trees().stream().filter(Tree::referenced).findFirst();
        try (var arena = Arena.ofConfined()) {
            Anchors.Source anchors = () -> new Anchors(log, directory.databases(), arena);
            if (tree.isPresent() && Candidate.of(tree.get(), log).reusesRevisions(anchors)) {
                var text = "The database has lost keys, and etcd has since reused their revisions.";
                String path = directory.path().toString();
                damage.add(new Damage(path, Damage.Kind.DATABASE_PAGES, text, List.of()));
            }
        }
        return damage;
    }

    static OperatorException invalid(Corruption finding) {
        return ErrorCode.NOTHING_RESCUED.error(
                "the rescued data is not a valid database: " + finding.detail(),
                Remedy.check("run the same command with the data directories of other members"));
    }

    /// Explains a fault in a mapped file, and rethrows any other error.
    public static OperatorException unreadable(InternalError fault) {
        return ErrorCode.IO_ERROR.error(
                "cannot read a data directory: the disk has failed, or a file was truncated",
                Remedy.check("stop etcd, copy the directory with ddrescue or cp, and use the copy"),
                FileBytes.truncated(fault));
    }

    Anchors anchors() throws IOException {
        if (anchors == null) {
            anchors = new Anchors(log, databases, arena);
        }
        return anchors;
    }

    /// Returns the last usable entry that follows this index without a gap, or else the index.
    long reach(long index) {
        return Math.max(index, Math.min(log.reach(index), options.lastIndex()));
    }

    /// Returns the last index that the log can reach from this tree. The log cannot continue a
    /// database that has applied another entry at its index.
    long reach(Tree tree) {
        boolean diverged =
                log.find(tree.index())
                        .filter(entry -> tree.term() > 0 && entry.term() != tree.term())
                        .isPresent();
        return diverged ? tree.index() : reach(tree.index());
    }

    /// Returns the last entry that any database has applied.
    long applied() {
        return trees.stream().filter(Tree::referenced).mapToLong(Tree::index).max().orElse(0);
    }

    /// Returns whether a replay up to this entry leaves out no usable write.
    boolean reachesEnd(long last) {
        return log.complete()
                && last == Math.min(log.lastIndex(), Math.max(options.lastIndex(), applied()))
                && last >= applied();
    }

    long highestRevision() {
        return databases.stream().mapToLong(Database::highestRevision).max().orElse(0);
    }

    long bytes() {
        return databases.stream().mapToLong(Database::size).max().orElse(0);
    }

    Stream<RaftLog.Entry> requests(long after, long last) {
        return log.entries(after, last)
                .filter(entry -> entry.request().kind() != Kind.NOT_REPLAYED);
    }

    RescueResult result(
            Verdict verdict,
            SnapshotReport report,
            String source,
            long first,
            long last,
            Lost lost,
            Doubtful doubtful,
            List<String> losses)
            throws IOException {
        long uncommitted =
                requests(Math.max(first, Math.max(log.commit(), applied())), last).count();
        long unused = requests(last, options.lastIndex()).count();
        var remarks = new ArrayList<>(losses);
        if (unused > 0) {
            remarks.add(
                    "%s a gap in the log, and could not be replayed."
                            .formatted(
                                    Text.count(
                                            unused,
                                            "readable request follows",
                                            "readable requests follow")));
        }
        var notes = new ArrayList<>(remarks);
        notes.addAll(caveats(uncommitted));
        return new RescueResult(
                declaredCorrupt ? Verdict.UNPROVEN : verdict,
                report.revision(),
                report.keys(),
                Integer.toUnsignedLong(report.hashKv()),
                "%s, and %s"
                        .formatted(
                                source,
                                Text.count(requests(first, last).count(), "replayed request")),
                uncommitted,
                unused,
                lost,
                doubtful,
                notes,
                remarks);
    }

    /// Returns the limits of a result that do not come from damage.
    private List<String> caveats(long uncommitted) throws IOException {
        var notes = new ArrayList<String>();
        if (uncommitted > 0) {
            notes.add(
                    "%s not marked as committed, and %s included: clients may have seen an acknowledgment."
                            .formatted(
                                    Text.count(uncommitted, "request was", "requests were"),
                                    uncommitted == 1 ? "is" : "are"));
        }
        long voters = trees.isEmpty() ? 0 : trees.getFirst().records(BucketName.MEMBERS).size();
        if (voters > members.size()) {
            notes.add(
                    "The cluster had %d members, and the others may have newer writes. If you have their data directories, pass all of them."
                            .formatted(voters));
        }
        if (!EtcdVersion.ofLine(options.version()).known()) {
            notes.add(
                    "Quorate does not know the files of etcd %s. Reported damage may be a change of their format, and the result is not certain."
                            .formatted(options.version()));
        }
        notes.add("Stored keys and values have no checksum, so flipped bits in them go unnoticed.");
        notes.add(
                "Writes that vanished from the end of the log without a trace cannot be detected.");
        return notes;
    }
}
