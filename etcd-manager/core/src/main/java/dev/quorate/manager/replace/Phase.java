package dev.quorate.manager.replace;

/// The phases of a replacement, in order.
public enum Phase {
    /// Puts the new data next to the old data, while the old members still run.
    STAGE,
    /// Stops the old members, so that they do not start again after a reboot.
    STOP,
    /// Quarantines the old data and puts the staged data in its place.
    SWAP,
    /// Starts the new members and waits for their quorum.
    START,
    /// Compares the new members with the snapshot.
    VERIFY,
    /// Returns the cluster to service: records the member IDs, or starts the API servers.
    PUBLISH,
    DONE,
    /// New members have been started, but too few of them still have their data. They may have
    /// acknowledged writes, so the replacement must not install its data again.
    LOST
}
