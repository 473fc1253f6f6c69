package dev.quorate.tests.local.gameday;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// Checks by revision that every lost write was announced in a confirmed plan.
public final class LossAudit {
    private static final Pattern TARGET = Pattern.compile("(?m)^Target +revision (\\d+)");

    private static final Pattern LOSS =
            Pattern.compile("(?m)^Data loss +(?!none|the running cluster has no later)\\S");

    /// Half of the amount by which a restore raises the revision.
    private static final long HALF_BUMP = 500_000_000;

    /// The revisions that a plan gave up.
    private record Announcement(long after, long before) {}

    private final List<Announcement> announcements = new ArrayList<>();
    private Set<String> lost = Set.of();
    private long survived;

    /// Records the last revision that a member with intact data has acknowledged, or 0 if none has.
    public void survived(long revision) {
        survived = revision;
    }

    /// Records a plan that can read the survivors. No statement excuses the loss of their writes.
    public void confirmedRecovery(String plan, long acknowledged) {
        announce(plan, survived, acknowledged);
    }

    /// Records a plan. It covers the writes after its target, but not those that the restored
    /// cluster acknowledges later.
    ///
    /// @param acknowledged the highest revision that was acknowledged before the command started
    public void confirmed(String plan, long acknowledged) {
        announce(plan, 0, acknowledged);
    }

    private void announce(String plan, long kept, long acknowledged) {
        var target = TARGET.matcher(plan);
        if (target.find() && LOSS.matcher(plan).find()) {
            announcements.add(
                    new Announcement(
                            Math.max(kept, Long.parseLong(target.group(1))),
                            acknowledged + HALF_BUMP));
        }
    }

    /// Returns the revisions that were lost since the last call without an announcement. A write
    /// that has come back in the meantime needs a new announcement to be lost again.
    ///
    /// @param acknowledged the revision of each acknowledged key
    /// @param present the revision of each key in the cluster
    List<Long> unannounced(Map<String, Long> acknowledged, Map<String, Long> present) {
        var missing = new HashSet<>(acknowledged.keySet());
        missing.removeIf(key -> Objects.equals(acknowledged.get(key), present.get(key)));
        var unannounced =
                missing.stream()
                        .filter(key -> !lost.contains(key))
                        .map(acknowledged::get)
                        .filter(revision ->
                                announcements.stream()
                                        .noneMatch(plan ->
                                                plan.after() < revision
                                                        && revision < plan.before()))
                        .sorted()
                        .toList();
        lost = missing;
        announcements.clear();
        survived = 0;
        return unannounced;
    }

    /// Records that the operator has accepted the loss of all writes that are missing now.
    public void accepted(Map<String, Long> acknowledged, Map<String, Long> present) {
        var _ = unannounced(acknowledged, present);
    }

    /// Records keys that etcd has lost without any command.
    public void lostByEtcd(Set<String> keys) {
        var all = new HashSet<>(lost);
        all.addAll(keys);
        lost = all;
    }

    int lost() {
        return lost.size();
    }
}
