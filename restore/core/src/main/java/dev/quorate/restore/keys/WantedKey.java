package dev.quorate.restore.keys;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.etcd.KeyClient;

import java.util.Arrays;
import java.util.Optional;

/// The state that a key is to get.
///
/// @param value empty if the key is not to exist
/// @param lease the lease that the value had, or 0. No write attaches it.
/// @param replaceable the one revision of the key that may be replaced without a conflict: 0 for a
///   key that does not exist, or [#NONE]
/// @param leftAlone whether the action is [KeyAction#LEASED]
public record WantedKey(
        byte[] key, Optional<byte[]> value, long lease, long replaceable, boolean leftAlone) {
    /// The revision of a key whose every state is other work.
    public static final long NONE = -1;

    /// Returns a backed-up key, which replaces no existing one.
    ///
    /// @param scope selects a key with a lease only by its name
    public static WantedKey of(BackupKey key, KeyScope scope) {
        boolean leftAlone = key.lease() != 0 && scope instanceof KeyScope.Prefix;
        return new WantedKey(key.key(), Optional.of(key.value()), key.lease(), 0, leftAlone);
    }

    /// Returns the action if the cluster does not have the key.
    KeyAction actionIfAbsent() {
        if (leftAlone) {
            return KeyAction.LEASED;
        }
        if (value.isEmpty()) {
            return KeyAction.UNCHANGED;
        }
        return replaceable == 0 ? KeyAction.CREATE : KeyAction.CONFLICT;
    }

    KeyAction actionFor(KeyClient.Value live) {
        if (leftAlone) {
            return KeyAction.LEASED;
        }
        // A key with the right value and another lease would disappear with that lease.
        boolean sameLease = live.lease() == 0 || live.lease() == lease;
        if (value.isPresent() && Arrays.equals(live.bytes(), value.get()) && sameLease) {
            return KeyAction.UNCHANGED;
        }
        if (live.modRevision() != replaceable) {
            return KeyAction.CONFLICT;
        }
        return value.isEmpty() ? KeyAction.DELETE : KeyAction.UPDATE;
    }

    int valueBytes() {
        return value.map(bytes -> bytes.length).orElse(0);
    }
}
