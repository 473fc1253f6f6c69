package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Entry.Change;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/// The parts of a member's disk that tell two bootstraps with the same cluster ID apart.
///
/// @param log every entry, from index 1
/// @param members the JSON of each member as etcd stores it, by ID
/// @param restored whether the log begins with a restored database
public record MemberHistory(List<Logged> log, Map<Long, String> members, boolean restored) {
    /// A log entry.
    ///
    /// @param write the ID of the client's write, if the entry is one
    /// @param request describes any other request; empty for the first entry of a leader
    public record Logged(long term, long index, OptionalInt write, String request) {}

    static MemberHistory of(DataDir data) {
        var log = new ArrayList<Logged>();
        boolean restored = false;
        for (int number = 1; number <= data.size(); number++) {
            Entry entry = data.entry(number);
            restored |= entry.change() instanceof Change.Restored;
            log.add(logged(entry));
        }
        var members = new TreeMap<Long, String>();
        data.config().peers().forEach(peer -> members.put(peer.id(), json(peer)));
        return new MemberHistory(log, members, restored);
    }

    private static Logged logged(Entry entry) {
        return switch (entry.change()) {
            case Change.Write write ->
                    new Logged(entry.term(), entry.index(), OptionalInt.of(write.id()), "");
            case Change.Noop _, Change.Restored _ ->
                    new Logged(entry.term(), entry.index(), OptionalInt.empty(), "");
            case Change other ->
                    new Logged(entry.term(), entry.index(), OptionalInt.empty(), other.toString());
        };
    }

    /// etcd omits empty attributes.
    private static String json(Peer peer) {
        var json = new StringBuilder("{\"id\":" + Long.toUnsignedString(peer.id()));
        if (!peer.name().isEmpty()) {
            json.append(",\"name\":\"%s\"".formatted(peer.name()));
        }
        if (!peer.clientUrl().isEmpty()) {
            json.append(",\"clientURLs\":[\"%s\"]".formatted(peer.clientUrl()));
        }
        return json.append("}").toString();
    }
}
