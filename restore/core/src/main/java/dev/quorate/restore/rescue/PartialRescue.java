package dev.quorate.restore.rescue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.RescueResult.Doubtful;
import dev.quorate.restore.rescue.RescueResult.Lost;
import dev.quorate.restore.rescue.RescueResult.NameList;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.Tree;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Optional;
import java.util.function.Predicate;

/// Replays the log on a [Salvage]. An early anchor refills more holes, but its base lacks more
/// keys, so later anchors are tried if the replay goes wrong.
record PartialRescue(Rescue rescue) {

    /// The number of early anchors to try. Each costs a replay.
    private static final int ANCHORS_MAX = 3;

    RescueResult run() throws IOException, InterruptedException {
        var plausible = new ArrayList<Tree>();
        var reusing = new ArrayList<Tree>();
        for (var tree : rescue.trees) {
            boolean beforeRestore =
                    !tree.referenced()
                            && rescue.log.size() > 0
                            && tree.index() > rescue.log.lastIndex();
            var candidate = Candidate.of(tree, rescue.log);
            if (candidate.reusesRevisions(rescue::anchors)) {
                reusing.add(tree);
            } else if (tree.keys().endsInHole()
                    ? tree.keys().contiguous() && !beforeRestore
                    : candidate.plausible(rescue.log, rescue.members)) {
                plausible.add(tree);
            }
        }
        boolean reused = reusing.stream().anyMatch(Tree::referenced);
        var salvage = new Salvage(plausible, reusing, rescue);
        // Without compactions, the whole replay can be compared.
        Predicate<RaftLog.Entry> wanted =
                entry ->
                        switch (entry.request().kind()) {
                            case COMPACTION -> false;
                            case AUTH_CHANGE -> entry.index() > salvage.authIndex();
                            default -> true;
                        };
        var anchor = salvage.early();
        for (int attempt = 1; ; attempt++) {
            var start =
                    anchor.orElse(
                            new Anchor(
                                    rescue.log.runStart(rescue.log.lastIndex() + 1),
                                    Math.max(1, rescue.highestRevision()) + 1));
            var base = salvage.base(start);
            long last = rescue.reach(start.index() - 1);
            try (var replay = Replay.run(rescue, base.contents(), base.revision(), last, wanted)) {
                var check = replay.check();
                check.compare(rescue.databases);
                long compared = Math.min(rescue.highestRevision(), replay.revision());
                rescue.anchors()
                        .between(Math.max(base.revision(), compared), last)
                        .forEach(at ->
                                check.compare(
                                        rescue.log.find(at.index()).orElseThrow(), at.revision()));
                long mismatch = check.firstMismatch();
                var next =
                        attempt < ANCHORS_MAX
                                ? salvage.after(start, mismatch)
                                : Optional.<Anchor>empty();
                next = next.or(salvage::late).filter(later -> later.index() > start.index());
                // No replay agrees with both uses of a revision, and later anchors lose more keys.
                if (reused || mismatch == Long.MAX_VALUE || next.isEmpty()) {
                    return salvaged(salvage, base, replay, anchor.isPresent(), reused, last);
                }
                anchor = next;
            }
        }
    }

    private RescueResult salvaged(
            Salvage salvage,
            Salvage.Base base,
            Replay replay,
            boolean anchored,
            boolean reused,
            long last)
            throws IOException, InterruptedException {
        var lost = new NameList();
        var doubtful = new NameList();
        Replay.Filter filter =
                (entry, position) -> {
                    if (entry.valueLength() == Placeholders.MARK.length()
                            && new String(entry.value(), ISO_8859_1).equals(Placeholders.MARK)) {
                        if (!new String(entry.key(), ISO_8859_1).startsWith(Placeholders.MARK)) {
                            lost.add(entry.key());
                        }
                        return false;
                    }
                    if (entry.version() > 0
                            && (base.doubtful().get((int) position)
                                    || base.guessed().contains(Bytes.of(entry.key()).hash(0)))) {
                        doubtful.add(entry.key());
                        return rescue.options.includeDoubtful();
                    }
                    return true;
                };
        var verified = replay.writeKeys(filter);
        if (verified instanceof SnapshotVerdict.Corrupt(var findings)) {
            throw Rescue.invalid(findings.getFirst());
        }
        var notes = new ArrayList<String>();
        if (reused) {
            notes.add("Writes from before and after etcd reused revisions are mixed.");
        } else if (!anchored) {
            notes.add("No log entry could be tied to a revision, so the revisions may be wrong.");
        } else if (replay.check().firstMismatch() < Long.MAX_VALUE) {
            notes.add(
                    "The replay differs from the real history from revision %d on."
                            .formatted(replay.check().firstMismatch()));
        } else if (salvage.lacksChanges()) {
            notes.add(
                    "Neither the database nor the log has all changes since the last compaction.");
        }
        boolean complete = rescue.reachesEnd(last) && rescue.highestRevision() <= replay.revision();
        Verdict verdict;
        if (!notes.isEmpty()) {
            verdict = Verdict.UNPROVEN;
        } else if (complete && salvage.lost().isEmpty() && lost.names().keyCount() == 0) {
            verdict = Verdict.DOUBTFUL;
        } else {
            verdict = Verdict.PARTIAL;
        }
        if (rescue.log.restored() && rescue.highestRevision() == 0) {
            notes.add(
                    "The cluster was restored from a snapshot, and all keys from that snapshot are"
                            + " missing. Any backup is probably more complete.");
        }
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
        return rescue.result(
                verdict,
                ((SnapshotVerdict.Intact) verified).report(),
                rescue.highestRevision() == 0
                        ? "no database"
                        : "surviving pages up to revision " + base.revision(),
                base.contents().index(),
                last,
                new Lost(salvage.lost(), lost.names()),
                new Doubtful(rescue.options.includeDoubtful(), doubtful.names()),
                notes);
    }
}
