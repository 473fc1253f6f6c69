package dev.quorate.backup.inspect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.inspect.RoutineDeletions.Group;

import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Collects the deletions of a burst, which begins as those of one request. It also records other
/// deletions in its revisions, so that its revert can exclude them.
final class OpenBurst {
    /// A request that deletes this many keys is a burst of its own.
    private static final int LARGE_REQUEST_MIN = 10;

    /// Keeps a command readable.
    private static final int EXCLUSIONS_MAX = 8;

    /// If times are unknown, deletions more than this many revisions apart belong to separate
    /// bursts.
    private static final long REVISIONS_APART_MAX = 100;

    private final DeletionCounts keys = new DeletionCounts();
    private final DeletionCounts others = new DeletionCounts();
    private final Map<Group, Long> steadyDeletions = new HashMap<>();
    private DeletionCounts othersSinceLast = new DeletionCounts();
    private KeyEvent first;
    private KeyEvent last;
    private Group group;
    private int common;
    private long deletions;
    private long requestDeletions;
    private boolean oneKey = true;
    private boolean allTransient = true;
    private boolean anyUnsteady;
    private boolean kubernetes;

    OpenBurst(KeyEvent first, Group group) {
        this.first = first;
        this.last = first;
        this.group = group;
        this.common = first.key().length;
    }

    /// Adds a deletion of the first request.
    void add(KeyEvent deletion, Group itsGroup, boolean isTransient) {
        widenTo(deletion.key(), deletion.key().length);
        // In a very large revision, only the last changes arrive with their time.
        first = deletion;
        last = deletion;
        deletions++;
        requestDeletions++;
        keys.add(DeletionCounts.path(deletion.key()), 1);
        allTransient &= isTransient;
        kubernetes |= PathDepth.isKubernetes(deletion.key());
        if (itsGroup.perMinute() > 0) {
            steadyDeletions.merge(itsGroup, 1L, Long::sum);
        } else {
            anyUnsteady = true;
        }
        if (!itsGroup.equals(group)) {
            String shared = DeletionCounts.commonPrefix(group.prefix(), itsGroup.prefix());
            group = new Group(shared.substring(0, shared.lastIndexOf('/') + 1), 0);
        }
    }

    /// Adds a later request.
    void append(OpenBurst request) {
        widenTo(request.first.key(), request.common);
        last = request.last;
        deletions += request.deletions;
        keys.addAll(request.keys);
        oneKey &= request.oneKey;
        kubernetes |= request.kubernetes;
        anyUnsteady |= request.anyUnsteady;
        request.steadyDeletions.forEach(
                (steady, count) -> steadyDeletions.merge(steady, count, Long::sum));
        others.addAll(othersSinceLast);
        othersSinceLast = new DeletionCounts();
    }

    private void widenTo(byte[] key, int length) {
        int mismatch = Arrays.mismatch(first.key(), 0, common, key, 0, length);
        if (mismatch >= 0) {
            common = mismatch;
            oneKey = false;
        }
    }

    /// Records a deletion of another burst.
    void addOther(String path, long count) {
        othersSinceLast.add(path, count);
    }

    /// Returns whether the request is like the earlier ones, and follows them closely.
    boolean isContinuedBy(OpenBurst request, Duration quiet) {
        // A prefix with few keys was not deleted by the client that deletes keys one by one.
        if (!isRoutine() && (requestDeletions == 1) != (request.requestDeletions == 1)) {
            return false;
        }
        KeyEvent next = request.last;
        if (!last.timed() || !next.timed()) {
            return last.timed() == next.timed()
                    && next.revision() - last.revision() <= REVISIONS_APART_MAX;
        }
        // A burst is twice as fast as the steady rate. While it is too small to be reported, its
        // average counts, so that a short stall does not cut off its beginning.
        long steady = group.perMinute();
        long pause = last.notAfter().until(next.notAfter()).toMillis();
        long average = first.notAfter().until(next.notAfter()).toMillis() / deletions;
        return pause <= quiet.toMillis()
                && (deletions < 2 * steady ? average : pause) * steady <= 30_000;
    }

    /// Returns the prefix that all requests of the burst share.
    String groupPrefix() {
        return group.prefix();
    }

    DeletionCounts keys() {
        return keys;
    }

    long lastRevision() {
        return last.revision();
    }

    boolean isLargeRequest() {
        return requestDeletions >= LARGE_REQUEST_MIN;
    }

    /// Returns false for a large request, which may have emptied a queue by mistake.
    boolean isRoutine() {
        return allTransient && !isLargeRequest();
    }

    /// Returns whether the steady rates do not explain the burst. Keys that share a lease expire
    /// together, so a minute's deletions can look like a burst.
    boolean standsOut() {
        return !isRoutine()
                && (anyUnsteady
                        || steadyDeletions.entrySet().stream()
                                .anyMatch(
                                        each -> each.getValue() >= 2L * each.getKey().perMinute()));
    }

    long bytes() {
        return 1000L
                + first.key().length
                + last.key().length
                + keys.bytes()
                + others.bytes()
                + othersSinceLast.bytes();
    }

    /// Describes the burst. Other deletions that no prefix can exclude become part of it.
    ///
    /// @param searched the length of the prefix outside which deletions are unknown
    MassDeletion finish(int searched) {
        byte[] prefix = prefix(searched);
        String path = DeletionCounts.path(prefix);
        List<Exclusion> exclusions = exclusions(path);
        long selected = others.below(path).values().stream().mapToLong(Long::longValue).sum();
        long excluded = exclusions.stream().mapToLong(Exclusion::deletions).sum();
        return new MassDeletion(
                first.lineage(),
                prefix,
                exclusions.stream()
                        .map(each -> new KeyScope.Prefix(each.prefix().getBytes(ISO_8859_1)))
                        .toList(),
                isRoutine(),
                kubernetes,
                deletions + selected - excluded,
                first.revision(),
                last.revision(),
                first.timed() ? first.notAfter() : first.notBefore(),
                last.notAfter(),
                first.timed() && last.timed());
    }

    /// Returns the common prefix of the keys, cut back to a slash unless that makes it too wide.
    private byte[] prefix(int searched) {
        int end = common;
        while (end > 0 && first.key()[end - 1] != '/') {
            end--;
        }
        boolean tooWide = oneKey || end <= 1 || end < searched;
        return Arrays.copyOf(first.key(), tooWide ? common : end);
    }

    private record Exclusion(String prefix, long deletions) {
        Exclusion plus(Exclusion other) {
            return new Exclusion(
                    DeletionCounts.commonPrefix(prefix, other.prefix), deletions + other.deletions);
        }

        /// Cuts the prefix back to its first slash that leaves at least this length.
        Exclusion widened(int lengthMin) {
            int slash = prefix.indexOf('/', lengthMin - 1);
            return slash < 0 ? this : new Exclusion(prefix.substring(0, slash + 1), deletions);
        }
    }

    /// Groups the other deletions by their shortest prefix that none of the burst's keys has.
    private List<Exclusion> exclusions(String prefix) {
        var byShortest = new TreeMap<String, Exclusion>();
        others.below(prefix)
                .forEach((path, count) -> {
                    for (int end = prefix.length() + 1; end <= path.length(); end++) {
                        if (!keys.mayHaveBelow(path.substring(0, end))) {
                            byShortest.merge(
                                    path.substring(0, end),
                                    new Exclusion(path, count),
                                    Exclusion::plus);
                            break;
                        }
                    }
                });
        return byShortest.entrySet().stream()
                .map(each -> each.getValue().widened(each.getKey().length()))
                .sorted(Comparator.comparingLong(Exclusion::deletions).reversed())
                .limit(EXCLUSIONS_MAX)
                .toList();
    }
}
