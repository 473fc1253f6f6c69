package dev.quorate.manager.simulation;

/// Models the links between machines, per direction, and the manager's client and management links
/// to each machine. A link can be cut or slow.
final class Network {
    private final int[][] peerCuts;
    private final long[][] peerLags;
    private final int[] clientCuts;
    private final long[] clientLags;
    private final int[] managementCuts;

    Network(int machines) {
        peerCuts = new int[machines][machines];
        peerLags = new long[machines][machines];
        clientCuts = new int[machines];
        clientLags = new long[machines];
        managementCuts = new int[machines];
    }

    /// Checks a peer link. A latency above the election timeout counts as a cut.
    boolean peersOpen(int from, int to) {
        return peerCuts[from][to] == 0 && peerLags[from][to] < RaftModel.ELECTION;
    }

    /// Returns the extra peer latency in nanoseconds.
    long peerLag(int from, int to) {
        return peerLags[from][to];
    }

    /// Checks the link from the manager to a member's client port.
    boolean clientOpen(int machine) {
        return clientCuts[machine] == 0;
    }

    /// Returns the extra client latency in nanoseconds.
    long clientLag(int machine) {
        return clientLags[machine];
    }

    /// Checks the link from the manager to the host.
    boolean managementOpen(int machine) {
        return managementCuts[machine] == 0;
    }

    /// @param by 1 to add a cut, -1 to remove one
    void cutPeers(int from, int to, int by) {
        peerCuts[from][to] += by;
    }

    void slowPeers(int from, int to, long nanos) {
        peerLags[from][to] += nanos;
    }

    void cutClient(int machine, int by) {
        clientCuts[machine] += by;
    }

    void slowClient(int machine, long nanos) {
        clientLags[machine] += nanos;
    }

    void cutManagement(int machine, int by) {
        managementCuts[machine] += by;
    }
}
