package dev.quorate.manager.node;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// The hosts on which this process is going to stop etcd, and has not done so yet.
public final class UpcomingStops {
    private final Set<String> expected = new HashSet<>();
    private final Set<String> begun = new HashSet<>();

    /// Adds hosts that an operation stops. It may name them again after their stop.
    public synchronized void expect(List<String> hosts) {
        expected.addAll(hosts);
    }

    synchronized void begin(String host) {
        begun.add(host);
    }

    synchronized Set<String> hosts() {
        var upcoming = new HashSet<>(expected);
        upcoming.removeAll(begun);
        return upcoming;
    }
}
