package dev.quorate.tests.simulation;

import dev.quorate.manager.spec.ClusterSpec.BackupSettings;

import java.time.Duration;

/// What an operator's choices promise. [SettingsAudit] holds the manager to it.
///
/// @param window nothing younger may be deleted
/// @param keep the number of newest backups that may not be deleted
/// @param plainUntil the last revision that may be stored without encryption. Data that was
///   captured before encryption was chosen may still be uploaded.
record Protection(Duration window, int keep, long plainUntil) {
    static final Protection NONE = new Protection(Duration.ZERO, 0, Long.MAX_VALUE);

    /// @param revision etcd's revision when the settings were chosen
    static Protection of(BackupSettings settings, long revision) {
        return new Protection(
                settings.retention().window(),
                settings.retention().keep(),
                settings.recipients().isEmpty() ? Long.MAX_VALUE : revision);
    }

    static Protection ofEncryption(long revision) {
        return new Protection(Duration.ZERO, 0, revision);
    }

    /// Returns the promises of both.
    Protection and(Protection other) {
        return new Protection(
                window.compareTo(other.window) > 0 ? window : other.window,
                Math.max(keep, other.keep),
                Math.min(plainUntil, other.plainUntil));
    }

    @Override
    public String toString() {
        String encryption =
                encrypts() ? "encryption after revision " + plainUntil : "no encryption";
        return "window %dd, keep %d, %s".formatted(window.toDays(), keep, encryption);
    }

    boolean encrypts() {
        return plainUntil != Long.MAX_VALUE;
    }
}
