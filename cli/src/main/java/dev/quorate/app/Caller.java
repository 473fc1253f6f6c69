package dev.quorate.app;

import java.util.Map;

/// The user on whose behalf a service acts. The journal and locks record the name.
public record Caller(String user) {
    /// Returns the user who started this process, or who ran `sudo` to start it.
    public static Caller of(Map<String, String> variables) {
        var sudo = variables.getOrDefault("SUDO_USER", "");
        return new Caller(sudo.isEmpty() ? System.getProperty("user.name", "unknown") : sudo);
    }
}
