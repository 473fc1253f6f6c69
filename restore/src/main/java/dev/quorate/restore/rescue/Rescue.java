package dev.quorate.restore.rescue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.RescueResult.Doubtful;
import dev.quorate.restore.rescue.RescueResult.Lost;
import dev.quorate.restore.rescue.RescueResult.NameList;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.DataDirectory;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.Request.Kind;
import dev.quorate.restore.rescue.read.Tree;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes a verified snapshot file from the data directories of one cluster.
///
/// A rescue chooses a base, lets [ScratchEtcd] replay the log on it, and accepts the result if
/// [ReplayCheck] agrees. It tries these bases in order:
///
/// 1. a whole tree of any member that the log does not contradict ([Candidate]);
/// 2. an empty database, if the log begins with the cluster;
/// 3. the surviving records up to an anchor ([Salvage]).
public final class Rescue {

    /// The number of early anchors to try. Each costs a replay.
    private static final int ANCHORS_MAX = 3;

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

    private final Options options;
    private final Path file;
    private final Arena arena;
    private final RaftLog log;
    private final List<Tree> trees;
    private final List<Database> databases;
    private final Set<String> members;

    private Rescue(List<DataDirectory> directories, Options options, Path file, Arena arena) {
        this.options = options;
        this.file = file;
        this.arena = arena;
        log = RaftLog.merge(directories.stream().map(DataDirectory::log).toList(), arena);
        trees = directories.stream().flatMap(each -> each.trees().stream()).toList();
        databases = directories.stream().flatMap(each -> each.databases().stream()).toList();
        members =
                directories.stream()
                        .map(each -> Long.toHexString(each.log().memberId()))
                        .collect(Collectors.toSet());
    }

    /// Rescues the data. A salvaged file may have no keys.
    ///
    /// @param file is replaced if it exists
    /// @throws OperatorException [Failure#MISMATCH] if no valid file can be made
    public static RescueResult run(List<DataDirectory> directories, Options options, Path file)
            throws IOException, InterruptedException {
        try (var arena = Arena.ofConfined()) {
            var rescue = new Rescue(directories, options, file, arena);
            var whole = rescue.fromWholeBase();
            return whole.isPresent() ? whole.get() : rescue.salvage();
        } catch (InternalError fault) {
            throw DataDirectory.unreadable(fault);
        }
    }

    private long reach(long index) {
        return Math.max(index, Math.min(log.reach(index), options.lastIndex()));
    }

    /// The log cannot continue a database that has applied another entry at its index.
    private long reach(Tree tree) {
        return log.find(tree.index())
                        .filter(at -> tree.term() > 0 && at.term() != tree.term())
                        .isPresent()
                ? tree.index()
                : reach(tree.index());
    }

    /// Returns the last entry that any database has applied.
    private long applied() {
        return trees.stream().filter(Tree::referenced).mapToLong(Tree::index).max().orElse(0);
    }

    private Optional<RescueResult> fromWholeBase() throws IOException, InterruptedException {
        // An exact but much older state is worth less than a recent one with a few holes.
        long wanted = applied() - Candidate.RECENT;
        var ranked =
                trees.stream()
                        .filter(tree -> reach(tree) >= wanted)
                        .sorted(
                                Comparator.<Tree>comparingLong(this::reach)
                                        .thenComparing(Tree::referenced)
                                        .thenComparingLong(Tree::index)
                                        .reversed())
                        .toList();
        Candidate deferred = null;
        var result = Optional.<RescueResult>empty();
        for (var tree : ranked) {
            if (deferred != null && !(tree.referenced() && reach(tree) == reach(deferred.tree()))) {
                result = fromTree(deferred);
                deferred = null;
            }
            if (result.isEmpty() && tree.keys().holes() == 0 && tree.readable(Contents.STATE)) {
                var candidate = Candidate.of(tree, log);
                if (!candidate.plausible(log, members)) {
                    continue;
                }
                // The last leaf may be stale. The previous commit was synced before this one began.
                if (candidate.unexplained() > 0 && deferred == null) {
                    deferred = candidate;
                } else {
                    result = fromTree(candidate);
                }
            }
            if (result.isPresent()) {
                return result;
            }
        }
        result = deferred == null ? result : fromTree(deferred);
        return result.isPresent() || !log.fromStart() || reach(0) < wanted
                ? result
                : exact(Contents.empty(), 1, reach(0), true, "the log since the cluster began");
    }

    private Optional<RescueResult> fromTree(Candidate candidate)
            throws IOException, InterruptedException {
        var tree = candidate.tree();
        return exact(
                Contents.of(tree),
                tree.keys().revision(),
                reach(tree),
                candidate.unexplained() > 0 || !tree.referenced(),
                "a whole database at revision " + tree.keys().revision());
    }

    /// @param unconfirmed whether newer records on any page show that the base is false, rather
    ///   than that the log has lost its end
    private Optional<RescueResult> exact(
            Contents base, long revision, long last, boolean unconfirmed, String source)
            throws IOException, InterruptedException {
        try (var replay =
                Replay.run(base, revision, () -> requests(base.index(), last), options, bytes())) {
            // Free pages of a restored database can have later revisions of the original cluster.
            if (!log.restored() || unconfirmed) {
                replay.check().compare(databases);
            }
            boolean complete = reachesEnd(last);
            boolean behind =
                    highestRevision() > replay.revision() && (!log.restored() || unconfirmed);
            if (replay.check().firstMismatch() < Long.MAX_VALUE
                    || (complete && behind && unconfirmed)) {
                return Optional.empty();
            }
            if (!(replay.writeTo(file, last, options.version())
                            instanceof SnapshotVerdict.Intact(var report))
                    || report.warnings().stream()
                            .anyMatch(found ->
                                    found.kind() == Corruption.Kind.HISTORY_INCONSISTENT
                                            && found.detail().startsWith("inconsistent"))) {
                return Optional.empty();
            }
            var none = new NameList().names();
            return Optional.of(
                    result(
                            complete && !behind ? Verdict.EXACT : Verdict.EXACT_TO_REVISION,
                            report,
                            source,
                            base.index(),
                            last,
                            new Lost(List.of(), none),
                            new Doubtful(options.includeDoubtful(), none),
                            List.of()));
        }
    }

    private boolean reachesEnd(long last) {
        return log.complete()
                && last == Math.min(log.lastIndex(), Math.max(options.lastIndex(), applied()))
                && last >= applied();
    }

    private long highestRevision() {
        return databases.stream().mapToLong(Database::highestRevision).max().orElse(0);
    }

    private long bytes() {
        return databases.stream().mapToLong(Database::size).max().orElse(0);
    }

    private Stream<RaftLog.Entry> requests(long after, long last) {
        return log.entries(after, last)
                .filter(entry -> entry.request().kind() != Kind.NOT_REPLAYED);
    }

    private RescueResult salvage() throws IOException, InterruptedException {
        var plausible = new ArrayList<Tree>();
        for (var tree : trees) {
            boolean beforeRestore =
                    !tree.referenced() && log.size() > 0 && tree.index() > log.lastIndex();
            if (tree.keys().endsInHole()
                    ? tree.keys().contiguous() && !beforeRestore
                    : Candidate.of(tree, log).plausible(log, members)) {
                plausible.add(tree);
            }
        }
        var salvage = new Salvage(plausible, databases, log, arena);
        var anchor = salvage.early();
        for (int attempt = 1; ; attempt++) {
            var start =
                    anchor.orElse(
                            new Anchor(
                                    Math.max(log.lastIndex(), applied()) + 1,
                                    highestRevision() + 1));
            var base = salvage.base(start);
            long last = reach(start.index() - 1);
            long authIndex = salvage.authIndex();
            // Without compactions, the whole replay can be compared.
            try (var replay =
                    Replay.run(
                            base.contents(),
                            base.revision(),
                            () ->
                                    requests(start.index() - 1, last)
                                            .filter(entry -> {
                                                var kind = entry.request().kind();
                                                return kind != Kind.COMPACTION
                                                        && (kind != Kind.AUTH_CHANGE
                                                                || entry.index() > authIndex);
                                            }),
                            options,
                            bytes())) {
                var check = replay.check();
                check.compare(databases);
                salvage.anchors()
                        .between(
                                Math.max(
                                        base.revision(),
                                        Math.min(highestRevision(), replay.revision())),
                                last)
                        .forEach(at ->
                                check.compare(log.find(at.index()).orElseThrow(), at.revision()));
                long mismatch = check.firstMismatch();
                var next =
                        attempt < ANCHORS_MAX
                                ? salvage.after(start, mismatch)
                                : Optional.<Anchor>empty();
                next = next.or(salvage::late).filter(later -> later.index() > start.index());
                if (mismatch == Long.MAX_VALUE || next.isEmpty()) {
                    return salvaged(salvage, base, replay, anchor.isPresent(), last);
                }
                anchor = next;
            }
        }
    }

    private RescueResult salvaged(
            Salvage salvage, Salvage.Base base, Replay replay, boolean anchored, long last)
            throws IOException, InterruptedException {
        var lost = new NameList();
        var doubtful = new NameList();
        var verified =
                replay.writeKeysTo(
                        file,
                        last,
                        options.version(),
                        (entry, position) -> {
                            if (entry.valueLength() == Placeholders.MARK.length()
                                    && new String(entry.value(), ISO_8859_1)
                                            .equals(Placeholders.MARK)) {
                                if (!new String(entry.key(), ISO_8859_1)
                                        .startsWith(Placeholders.MARK)) {
                                    lost.add(entry.key());
                                }
                                return false;
                            }
                            if (entry.version() > 0
                                    && (base.doubtful().get((int) position)
                                            || base.guessed()
                                                    .contains(Bytes.of(entry.key()).hash(0)))) {
                                doubtful.add(entry.key());
                                return options.includeDoubtful();
                            }
                            return true;
                        });
        if (verified instanceof SnapshotVerdict.Corrupt(var findings)) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.NOTHING_RESCUED,
                    "the rescued data is not a valid database: " + findings.getFirst().detail(),
                    "Nothing was changed.",
                    "run the same command with the data directories of other members");
        }
        var notes = new ArrayList<String>();
        if (!anchored) {
            notes.add("No log entry could be tied to a revision, so the log was not used.");
        } else if (replay.check().firstMismatch() < Long.MAX_VALUE) {
            notes.add(
                    "The replay differs from the real history from revision %d on."
                            .formatted(replay.check().firstMismatch()));
        } else if (salvage.lacksChanges()) {
            notes.add(
                    "Neither the database nor the log has all changes since the last compaction.");
        }
        boolean complete = reachesEnd(last) && highestRevision() <= replay.revision();
        var verdict =
                !notes.isEmpty()
                        ? Verdict.UNPROVEN
                        : complete && salvage.lost().isEmpty() && lost.names().keyCount() == 0
                                ? Verdict.DOUBTFUL
                                : Verdict.PARTIAL;
        if (!complete) {
            notes.add("Writes after revision %d may be missing.".formatted(replay.revision()));
        }
        if (salvage.authIndex() == 0) {
            notes.add(
                    "The users and roles are lost. If authentication was enabled, enable it again"
                            + " before clients connect.");
        } else if (salvage.authIndex() < base.contents().index()) {
            notes.add(
                    "The users, roles and leases come from an earlier commit, and may be"
                            + " outdated.");
        }
        notes.add(
                "The file has no earlier revisions. The version and create revision of some keys"
                        + " may be wrong, and leases with an unknown TTL get 1h.");
        return result(
                verdict,
                ((SnapshotVerdict.Intact) verified).report(),
                "surviving pages up to revision " + base.revision(),
                base.contents().index(),
                last,
                new Lost(salvage.lost(), lost.names()),
                new Doubtful(options.includeDoubtful(), doubtful.names()),
                notes);
    }

    private RescueResult result(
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
                    "The cluster had %d members, and the others may have newer writes. If you have their data, pass it too."
                            .formatted(voters));
        }
        notes.add("Stored keys and values have no checksum, so flipped bits in them go unnoticed.");
        notes.add(
                "Writes that vanished from the end of the log without a trace cannot be detected.");
        return new RescueResult(
                verdict,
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
}
