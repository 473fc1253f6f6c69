package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.value.Incarnation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;

/// A member's persistent state: term, log and commit index.
final class DataDir {
    private final long memberId;
    private final long clusterId;
    private final ArrayList<Entry> log;
    private final BitSet writes;
    private long term;
    private int committed;
    private long revision;
    private Membership config;
    private boolean corrupt;
    private Values values = Values.RIGHT;

    /// The files that a restore of an adopted cluster adds: its incarnation, and how far it has
    /// come.
    Incarnation mark = new Incarnation("-");

    String progress = "-";

    /// Whether etcd has written to the files.
    boolean used;

    /// Whether a value differs from what was written, which only a hash shows.
    enum Values {
        RIGHT,
        CHANGED,
        /// Received with the snapshot of a leader that had a wrong value.
        COPIED
    }

    private DataDir(
            long memberId,
            long clusterId,
            List<Entry> log,
            BitSet writes,
            long term,
            int committed,
            long revision,
            Membership config) {
        this.memberId = memberId;
        this.clusterId = clusterId;
        this.log = new ArrayList<>(log);
        this.writes = writes;
        this.term = term;
        this.committed = committed;
        this.revision = revision;
        this.config = config;
    }

    static DataDir empty(long memberId, long clusterId) {
        return new DataDir(memberId, clusterId, List.of(), new BitSet(), 0, 0, 1, Membership.EMPTY);
    }

    /// Returns a copy, like a disk image.
    DataDir copy() {
        var copy =
                new DataDir(
                        memberId,
                        clusterId,
                        log,
                        BitSet.valueOf(writes.toLongArray()),
                        term,
                        committed,
                        revision,
                        config);
        copy.values = values;
        return copy;
    }

    Values values() {
        return values;
    }

    void changeValue() {
        values = Values.CHANGED;
    }

    long memberId() {
        return memberId;
    }

    long clusterId() {
        return clusterId;
    }

    long term() {
        return term;
    }

    void raiseTerm(long seen) {
        term = Math.max(term, seen);
    }

    int size() {
        return log.size();
    }

    int committed() {
        return committed;
    }

    /// Returns the member list as this member knows it.
    Membership config() {
        return config;
    }

    boolean corrupt() {
        return corrupt;
    }

    void damage() {
        corrupt = true;
    }

    Entry entry(int number) {
        return log.get(number - 1);
    }

    long lastIndex() {
        return log.isEmpty() ? 0 : log.getLast().index();
    }

    long lastTerm() {
        return log.isEmpty() ? 0 : log.getLast().term();
    }

    /// Returns whether the log has at most the entries of a bootstrap.
    boolean blank() {
        return log.stream().allMatch(entry -> entry.term() <= 1 && entry.change().ofMembership());
    }

    long appliedIndex() {
        return committed == 0 ? 0 : entry(committed).index();
    }

    /// Returns the revision as etcd counts it: 1 for an empty store, plus 1 per write.
    long revision() {
        return revision;
    }

    void append(long atTerm, Change change) {
        var lines = change instanceof Change.Write write ? write.lines() : 1;
        add(new Entry(atTerm, lastIndex() + lines, change));
    }

    private void add(Entry entry) {
        log.add(entry);
        if (entry.change() instanceof Change.Write write) {
            writes.set(write.id());
        }
    }

    private void truncate(int size) {
        while (log.size() > size) {
            if (log.removeLast().change() instanceof Change.Write write) {
                writes.clear(write.id());
            }
        }
    }

    /// Checks whether this log is at least as up to date as the other (Raft, section 5.4.1).
    boolean upToDate(DataDir other) {
        return lastTerm() != other.lastTerm()
                ? lastTerm() > other.lastTerm()
                : lastIndex() >= other.lastIndex();
    }

    /// Returns the length of the prefix shared with the leader's log, compared by index and term as
    /// in Raft.
    int commonWith(DataDir leader) {
        var number = Math.min(size(), leader.size());
        while (number > 0
                && (entry(number).term() != leader.entry(number).term()
                        || entry(number).index() != leader.entry(number).index())) {
            number--;
        }
        return number;
    }

    /// Replaces everything after the common prefix with the leader's entries.
    void follow(DataDir leader, int common) {
        if (log.isEmpty() && leader.values != Values.RIGHT) {
            values = Values.COPIED;
        }
        truncate(common);
        for (var number = common + 1; number <= leader.size(); number++) {
            add(leader.entry(number));
        }
    }

    /// Applies the next entry.
    void commitNext() {
        committed++;
        var change = entry(committed).change();
        if (change instanceof Change.Write(var _, var lines)) {
            revision += lines;
        } else if (change instanceof Change.Restored(var keys)) {
            revision = keys.revision();
        } else {
            config = config.after(change);
        }
    }

    /// Checks whether the log contains a write.
    boolean containsWrite(int write) {
        return writes.get(write);
    }

    /// Returns the first acknowledged write that is missing, or -1.
    int firstMissing(BitSet acknowledged) {
        for (var write = acknowledged.nextSetBit(0);
                write >= 0;
                write = acknowledged.nextSetBit(write + 1)) {
            if (!writes.get(write)) {
                return write;
            }
        }
        return -1;
    }

    boolean changeOfMembershipPending() {
        for (var number = committed + 1; number <= size(); number++) {
            if (entry(number).change().ofMembership()) {
                return true;
            }
        }
        return false;
    }

    /// Returns the keys after the first `entries` entries, if each write is one revision.
    Keyspace keyspace(int entries) {
        var keys = new TreeMap<Long, Integer>();
        long last = 1;
        long compacted = -1;
        long bump = 0;
        for (Entry entry : log.subList(0, entries)) {
            if (entry.change() instanceof Change.Write write) {
                keys.put(++last, write.id());
            } else if (entry.change() instanceof Change.Restored(var restored)) {
                keys.putAll(restored.writes());
                last = restored.revision();
                bump = restored.bumpRevision();
                compacted = restored.compactRevision();
            } else if (entry.change() instanceof Change.Compact(var at)) {
                compacted = Math.max(compacted, at);
            }
        }
        return new Keyspace(keys, last, compacted, bump);
    }
}
