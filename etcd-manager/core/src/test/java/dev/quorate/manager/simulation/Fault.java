package dev.quorate.manager.simulation;

import java.time.Duration;

/// An injected fault or operator action.
///
/// @param at the time since the start of the run
/// @param machine the affected machine, or -1
/// @param other the other end of a link, or -1
/// @param lasting the duration of the fault
/// @param amount a parameter whose meaning depends on the kind
record Fault(Duration at, Kind kind, int machine, int other, Duration lasting, int amount) {
    /// The kinds of fault. Seeds select by position, so reordering them changes every run.
    enum Kind {
        KILL,
        FREEZE,
        REBOOT,
        DISK_FULL,
        DISK_SLOW,
        /// A member raises the alarm. An operator later fixes the cause and disarms it.
        ALARM_NOSPACE,
        ALARM_CORRUPT,
        CRASH_LOOP,
        /// A member exits and another etcd takes its client port. `amount` selects a member of
        /// another cluster (0) or a removed member of this one.
        FOREIGN_ETCD_ON_PORT,
        CUT_PEERS,
        CUT_PEERS_ONE_WAY,
        SLOW_PEERS,
        /// The link alternates between up and down. `amount` seeds the intervals.
        LOSSY_PEERS,
        ISOLATE,
        MANAGER_LOSES_HOST,
        MANAGER_LOSES_CLIENT_PORT,
        SLOW_CLIENT_PORT,
        LOSSY_CLIENT_PORT,
        MANAGER_LOSES_HOST_ACCESS,
        MANAGER_LOSES_ALL,
        CLOCK_JUMP,
        UNMOUNT,
        WIPE,
        WIPE_WHILE_RUNNING,
        CORRUPT,
        HOST_LOST,
        MANAGER_KILLED,
        /// The daemon gets SIGTERM and is restarted.
        MANAGER_STOPPED,
        MANAGER_KILLED_BEFORE_EFFECT,
        MANAGER_KILLED_AFTER_EFFECT,
        MANAGER_FROZEN,
        MANAGER_FROZEN_AT_EFFECT,
        MANAGER_DISK_FULL,
        OBSERVATIONS_LOST,
        JOURNAL_LOST,
        /// The manager's state directory is rolled back to a copy that is `lasting` old.
        STATE_ROLLBACK,
        REQUEST_LOST,
        RESPONSE_LOST,
        REQUEST_DELAYED,
        /// Two hosts are swapped in the spec. If `amount` is positive, the members are then
        /// restarted.
        HOSTS_SWAPPED,
        /// The spec's member count, or its flags and grace periods, are edited while a command
        /// resizes the cluster.
        SPEC_EDITED,
        EXTERNAL_ADD,
        EXTERNAL_REMOVE,
        /// A member is replaced with `etcdctl`. The new member starts in the same, emptied
        /// directory after `amount` minutes.
        EXTERNAL_REPLACE,
        PAUSED,
        MAINTENANCE,
        COMMAND_RESTART,
        COMMAND_REPLACE,
        COMMAND_GROW,
        COMMAND_SHRINK,
        COMMAND_MOVE_LEADER,
        COMMAND_STOP,
        COMMAND_DEFRAG,
        /// A data directory is rolled back to a copy that is `lasting` old.
        DATA_ROLLBACK
    }

    String describe() {
        return "%8.1f s  %s%s%s%s%s"
                .formatted(
                        at.toMillis() / 1_000.0,
                        kind.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' '),
                        machine < 0 ? "" : ", h" + (machine + 1),
                        other < 0 ? "" : " and h" + (other + 1),
                        lasting.isZero() ? "" : ", for %d s".formatted(lasting.toSeconds()),
                        amount == 0 ? "" : ", " + amount);
    }
}
