package dev.quorate.manager.state.directory;

import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.RecordLog;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// A cluster's log of events that are not operations: the daemon's waits and refusals, and
/// operators' pauses and maintenance windows.
///
/// Each event is one line of JSON, and torn lines are ignored. A full file is rotated, and only one
/// rotated file is kept.
public record EventLog(RecordLog<ClusterEvent> log) {

    public void append(ClusterEvent entry) throws IOException {
        log.append(entry);
    }

    /// Returns all events, oldest first. An event and its end are merged into one entry.
    public List<ClusterEvent> entries() throws IOException {
        var entries = new ArrayList<ClusterEvent>();
        log.read().forEach(entry -> add(entries, entry));
        return entries;
    }

    /// Returns the waits and refusals that have not ended.
    List<ClusterEvent> ongoing() throws IOException {
        return entries().stream().filter(ClusterEvent::ongoing).toList();
    }

    private static void add(List<ClusterEvent> entries, ClusterEvent entry) {
        if (entry.endedAt().isPresent()) {
            for (var i = entries.size() - 1; i >= 0; i--) {
                if (entries.get(i).isEndedBy(entry)) {
                    entries.set(i, entry);
                    return;
                }
            }
        }
        entries.add(entry);
    }
}
