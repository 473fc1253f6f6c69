package dev.quorate.nodes.systemd;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.ServerSettings;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/// A node on which a systemd unit runs etcd. Quorate changes none of the owner's files; it only
/// adds a drop-in while the member must not start.
///
/// @param etcd the name of the unit
public record SystemdNode(
        AdoptedNode shell,
        Member member,
        String etcd,
        List<String> clientUrls,
        Optional<String> peerCertificate,
        List<String> tlsFiles,
        boolean startsAtBoot)
        implements EtcdNode {
    /// Reads the unit, its environment files and its configuration file.
    ///
    /// @throws OperatorException if the node is unreachable, lacks the unit, or has one that
    ///   Quorate does not fully understand
    public static SystemdNode read(AdoptedNode shell, String name)
            throws IOException, InterruptedException {
        HostSpec host = shell.host();

        var unit = EtcdUnit.parse(shell.call("inspect " + name, "describe", name));
        if (unit.get("LoadState").equals("not-found")) {
            throw ErrorCode.NODE_EMPTY.error(
                    "node %s has no unit %s".formatted(host.name(), name),
                    Remedy.check(
                            "install etcd on %s as before, without starting it, or correct external.systemd.unit in the spec"
                                    .formatted(host.name())));
        }
        if (unit.get("NeedDaemonReload").equals("yes")) {
            throw ErrorCode.CONFLICT
                    .error(
                            "%s on node %s has changed since systemd read it"
                                    .formatted(name, host.name()),
                            AdoptedNode.on(host, "systemctl daemon-reload"))
                    .as(Failure.REFUSED);
        }
        try {
            // An alias would lose its drop-in if the unit were disabled.
            EtcdUnit.require(unit.get("Id").equals(name), "is an alias of " + unit.get("Id"));
            var program = unit.program();
            EtcdVersion version = version(shell, program, unit.user());
            var settings = unit.settings();
            var file = settings.get("config-file");
            if (file.isPresent()) {
                // With a configuration file, etcd ignores all other flags and variables.
                settings =
                        ServerSettings.ofYaml(
                                shell.read(unit.resolve(file.get())),
                                "has a --config-file that is not valid YAML");
            }
            var located = shell.with(unit.layout(settings));
            var other = located.call("inspect " + name, "other_files", name);
            EtcdUnit.require(
                    other.isEmpty(),
                    "is running on %s, which is not where its settings say".formatted(other));
            var fixed = located.call("inspect " + name, "immovable");
            EtcdUnit.require(
                    fixed.isEmpty(),
                    "uses %s, which is a symbolic link or a mount point".formatted(fixed));
            return new SystemdNode(
                    located,
                    EtcdUnit.member(settings, version),
                    name,
                    settings.urls("advertise-client-urls").stream().map(URI::toString).toList(),
                    settings.get("peer-cert-file").map(unit::absolute),
                    TLS_FLAGS.stream()
                            .map(settings::get)
                            .flatMap(Optional::stream)
                            .map(unit::absolute)
                            .toList(),
                    !unit.get("UnitFileState").equals("disabled"));
        } catch (IllegalArgumentException unusable) {
            throw refusal(shell, name, "it " + unusable.getMessage());
        }
    }

    private static EtcdVersion version(AdoptedNode shell, String program, String user)
            throws IOException, InterruptedException {
        String output = shell.call("run " + program, "version", program, user);
        EtcdUnit.require(
                !output.isEmpty(),
                "runs %s, which is not etcd itself; a script may start a container"
                        .formatted(program));
        return EtcdBinary.ETCD
                .versionIn(output)
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "runs %s, whose --version names no release of etcd: %s"
                                        .formatted(
                                                program, output.lines().findFirst().orElse(""))));
    }

    /// Returns the error for a unit that has to be restored and repaired by hand.
    public OperatorException refusal(String reason) {
        return refusal(shell, etcd, reason);
    }

    private static OperatorException refusal(AdoptedNode shell, String unit, String reason) {
        return ErrorCode.UNIT_UNSUPPORTED.error(
                "Quorate cannot change %s on node %s: %s"
                        .formatted(unit, shell.host().name(), Text.printable(reason)),
                AdoptedNode.on(shell.host(), "systemctl cat " + unit)
                        .then(
                                Subcommand.DR_RUNBOOK
                                        .on(shell.manager().cluster())
                                        .comment("shows the manual procedure")));
    }

    /// Returns the command that starts a unit which a restore has left blocked.
    public static String unblockCommand(String unit) {
        return "sh -c 'rm -f /etc/systemd/system/%1$s.d/zz-quorate-restore.conf && systemctl daemon-reload && systemctl start %1$s'"
                .formatted(unit);
    }

    @Override
    public void startEtcd(String initialCluster) throws IOException, InterruptedException {
        try {
            shell.call("start etcd", "start_etcd", etcd);
        } catch (OperatorException failed) {
            throw failed.code() == ErrorCode.HOST_COMMAND_FAILED
                    ? failed.withRemedy(logCommand("etcd"))
                    : failed;
        }
    }

    /// Starts etcd on the data that it has, and does not wait.
    public void restart() throws IOException, InterruptedException {
        shell.call("start etcd", "restart", etcd);
    }

    @Override
    public Remedy logCommand(String component) {
        return AdoptedNode.on(shell.host(), "journalctl -u %s -n 50".formatted(etcd));
    }
}
