package dev.quorate.restore.rescue.read;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// The members whose data goes back to one bootstrap of a cluster. Members that have lost their
/// data can bootstrap again with the same cluster ID and member IDs, so only the contents of their
/// logs and member lists tell the two clusters apart.
///
/// @param members with the most recent log first
/// @param startedEmpty whether this cluster is known not to be the original one
public record Bootstrap(List<StoppedMember> members, boolean startedEmpty) {
    /// Groups members by their bootstrap. Those that have started empty are last.
    public static List<Bootstrap> group(Collection<StoppedMember> all) throws IOException {
        var found = new ArrayList<Bootstrap>();
        for (StoppedMember member : StoppedMember.mostRecentFirst(all)) {
            int at = 0;
            while (at < found.size() && !found.get(at).includes(member)) {
                at++;
            }
            if (at == found.size()) {
                found.add(new Bootstrap(List.of(member), hasStartedEmpty(member)));
            } else {
                found.set(at, found.get(at).with(member));
            }
        }
        found.sort(Comparator.comparing(Bootstrap::startedEmpty));
        return found;
    }

    private Bootstrap with(StoppedMember member) {
        return new Bootstrap(
                Stream.concat(members.stream(), Stream.of(member)).toList(), startedEmpty);
    }

    private boolean includes(StoppedMember member) throws IOException {
        StoppedMember latest = members.getFirst();
        if (member.foreignTo(latest)) {
            return false;
        }
        if (member.log().size() == 0) {
            // A database without a log must not be continued with the log of another bootstrap.
            return !startedEmpty;
        }
        if (!member.log().fromStart() && !latest.log().fromStart()) {
            // The logs of one cluster need not overlap once etcd has purged their start.
            return startedEmpty == hasStartedEmpty(member);
        }
        return members.stream().anyMatch(known -> known.log().sharesHistoryWith(member.log()));
    }

    /// Returns whether a member's cluster has never had a key, or was bootstrapped with a member
    /// that has never served in it. That member still has the data of the original cluster.
    private static boolean hasStartedEmpty(StoppedMember member) throws IOException {
        RaftLog log = member.log();
        if (log.size() == 0 || log.restored()) {
            return false;
        }
        if (log.fromStart() && log.reach(0) == log.lastIndex() && !hasWrites(log)) {
            return true;
        }
        return member.members().values().stream().anyMatch(Bootstrap::neverServed);
    }

    /// Tests the JSON of a member, as [dev.quorate.manager.observe.ClusterView#hasUnservedMemberAt]
    /// tests a running cluster. etcd omits empty attributes.
    private static boolean neverServed(Bytes member) {
        String json = member.text();
        return json.contains("\"name\":") && !json.contains("\"clientURLs\":");
    }

    private static boolean hasWrites(RaftLog log) {
        return log.entries(0, Long.MAX_VALUE).anyMatch(entry -> entry.request().writes());
    }

    /// Returns whether clients may have written to this cluster.
    public boolean mayHaveWrites() {
        RaftLog log = members.getFirst().log();
        return log.size() > 0 && (!log.fromStart() || hasWrites(log));
    }

    /// Returns whether these members may have bootstrapped again while the others were away. A
    /// bootstrap leaves a log from index 1.
    ///
    /// @param all the number of members, including those without readable data
    public boolean mayBeRepeated(int all) {
        List<RaftLog> logs =
                members.stream().map(StoppedMember::log).filter(log -> log.size() > 0).toList();
        return startedEmpty || (logs.size() < all && logs.stream().allMatch(RaftLog::fromStart));
    }
}
