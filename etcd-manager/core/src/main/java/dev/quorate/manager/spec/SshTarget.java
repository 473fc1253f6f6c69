package dev.quorate.manager.spec;

import dev.quorate.Text;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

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

    /// Returns a copy in which another target supplies the empty values.
    public SshTarget or(SshTarget other) {
        return new SshTarget(
                host,
                port.or(other::port),
                user.or(other::user),
                identityFile.or(other::identityFile),
                knownHosts.or(other::knownHosts));
    }

    /// Returns a copy that names no file on this machine.
    public SshTarget withoutFiles() {
        return new SshTarget(host, port, user, Optional.empty(), Optional.empty());
    }

    /// Returns the value of `--ssh` for these targets.
    public static String list(List<SshTarget> targets) {
        return targets.stream()
                .map(target ->
                        target.user.map(name -> name + "@").orElse("")
                                + target.port
                                        .map(number -> Text.hostPort(target.host, number))
                                        .orElse(target.host))
                .collect(Collectors.joining(","));
    }

    /// Returns the target with OpenSSH's defaults.
    public static SshTarget of(String host) {
        return new SshTarget(
                host, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }
}
