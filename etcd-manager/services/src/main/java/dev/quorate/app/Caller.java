package dev.quorate.app;

import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.etcd.EtcdStateSettings;

import java.util.Map;

/// The user on whose behalf a service acts. The journal and locks record the name.
///
/// @param confirmation the weakenings of a spec that the user has confirmed
public record Caller(String user, SettingsConfirmation confirmation) {
    public Caller(String user) {
        this(user, SettingsConfirmation.NONE);
    }

    public Caller confirming(SettingsConfirmation confirmed) {
        return new Caller(user, confirmed);
    }

    /// Returns the user who started this process, or who ran `sudo` to start it. With shared state,
    /// the name is `user@machine`.
    public static Caller of(Map<String, String> variables) {
        var sudo = variables.getOrDefault("SUDO_USER", "");
        var user = sudo.isEmpty() ? System.getProperty("user.name", "unknown") : sudo;
        var shared = !variables.getOrDefault(EtcdStateSettings.URL, "").isEmpty();
        return new Caller(shared ? user + "@" + Holder.thisMachine() : user);
    }
}
