package dev.quorate.manager.observe;

/// Raft quorum arithmetic. Members in an unknown state count as failed, and learners do not count.
///
/// @param healthy the number of voters that serve linearizable reads
public record Quorum(int voters, int healthy) {
    /// Returns the number of voters required for quorum.
    public int required() {
        return voters / 2 + 1;
    }

    /// Returns how many more voters may fail; negative if quorum is lost.
    public int faultTolerance() {
        return healthy - required();
    }

    public boolean held() {
        return voters > 0 && faultTolerance() >= 0;
    }

    @Override
    public String toString() {
        return "%d/%d healthy, %d required".formatted(healthy, voters, required());
    }
}
