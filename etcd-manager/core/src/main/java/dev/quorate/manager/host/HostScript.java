package dev.quorate.manager.host;

/// Assembles the scripts that root runs on hosts and volumes. Each begins with `files.sh`, whose
/// functions follow no link that another account can plant.
public final class HostScript {
    private static final String FILES = compact(GuardScript.resource("ssh/files.sh"));

    private HostScript() {}

    /// Returns a script after the shared functions.
    public static String of(String script) {
        return FILES + script;
    }

    /// Removes comments and indentation from a script, because the remote shell reads it one byte
    /// at a time. The script must have no here-document.
    public static String compact(String script) {
        return script.replaceAll("(?m)^ *#.*\n", "").replaceAll("(?m)^ +", "");
    }
}
