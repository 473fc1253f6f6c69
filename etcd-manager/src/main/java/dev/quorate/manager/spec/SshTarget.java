package dev.quorate.manager.spec;

import java.nio.file.Path;
import java.util.Optional;

/// The SSH settings of a host. OpenSSH's configuration supplies every value that is empty.
///
/// @param host an IP address, a DNS name or an alias from `~/.ssh/config`; never starts with a
///   hyphen
/// @param identityFile a private key on this machine
/// @param knownHosts the host keys to trust, on this machine
public record SshTarget(
        String host,
        Optional<Integer> port,
        Optional<String> user,
        Optional<Path> identityFile,
        Optional<Path> knownHosts) {

    /// Returns the target with OpenSSH's defaults.
    public static SshTarget of(String host) {
        return new SshTarget(
                host, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }
}
