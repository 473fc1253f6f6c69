package dev.quorate.manager.host.ssh;

import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.host.GuardRefusal;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostAddress;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The files of one cluster's member on a server. `common.sh` has the same paths.
public record ServerLayout(String cluster) {
    private static final int DIGEST_DIGITS = 12;

    /// Returns the name of the member's systemd unit.
    public String unit() {
        return "quorate-etcd-" + cluster + ".service";
    }

    /// Returns the paths of the certificates on the server, which must not be opened on this
    /// machine.
    public MemberFiles certificates() {
        return new MemberFiles(
                new KeyPairDirectory(Path.of(config(), "peer")),
                new KeyPairDirectory(Path.of(config(), "server")));
    }

    static String binaries(EtcdVersion version) {
        return "/opt/quorate/etcd/" + version;
    }

    /// Returns the path of an etcd binary. It includes the digest, because two clusters may have
    /// pinned different builds of one version.
    static String binary(EtcdVersion version, String sha256) {
        return "%s/%s/etcd".formatted(binaries(version), sha256.substring(0, DIGEST_DIGITS));
    }

    private String config() {
        return "/etc/quorate-etcd/" + cluster;
    }

    /// Returns the only directory besides the data directory that the unit can write.
    private String guard() {
        return "/var/lib/quorate-etcd/" + cluster + "/guard";
    }

    String record() {
        return guard() + "/member.json";
    }

    GuardScript.Paths guardPaths(HostSpec host) {
        return new GuardScript.Paths(
                record(), host.dataDir().text(), guard() + "/pid", guard() + "/lock");
    }

    /// Returns the file that `launch.sh` reads.
    String arguments(HostSpec host, LaunchSpec launch) {
        var lines =
                new ArrayList<>(
                        List.of(
                                HostAddress.parse(host.address()).ip().isPresent()
                                        ? host.address()
                                        : ""));
        lines.addAll(GuardScript.arguments(guardPaths(host), launch));
        if (lines.stream().anyMatch(line -> line.contains("\n"))) {
            throw new IllegalArgumentException("an argument of etcd contains a line break");
        }
        return String.join("\n", lines) + "\n";
    }

    /// Returns the member's systemd unit. `Type=notify` would block until there is a quorum. The
    /// data directory is safe to put here, because a spec allows none of the characters that
    /// systemd interprets in a path.
    String unitFile(HostSpec host) {
        return """
        # Written by Quorate. Changes are reported as drift, and undone by the next start.
        [Unit]
        Description=etcd member of cluster %1$s (Quorate)
        Wants=network-online.target
        After=network-online.target
        RequiresMountsFor=%2$s %3$s
        StartLimitIntervalSec=60
        StartLimitBurst=5

        [Service]
        Type=simple
        User=quorate-etcd
        ExecStart=/bin/sh %4$s/launch.sh
        SyslogIdentifier=etcd
        Restart=on-failure
        RestartSec=2
        RestartPreventExitStatus=%5$s
        TimeoutStopSec=30
        LimitNOFILE=65536
        OOMScoreAdjust=-900
        UMask=0077

        ProtectSystem=strict
        ReadWritePaths=-%2$s %3$s
        ProtectHome=read-only
        CapabilityBoundingSet=
        NoNewPrivileges=yes
        PrivateDevices=yes
        ProtectControlGroups=yes
        ProtectKernelModules=yes
        ProtectKernelTunables=yes
        RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
        RestrictNamespaces=yes
        RestrictRealtime=yes
        LockPersonality=yes
        SystemCallArchitectures=native
        SystemCallFilter=@system-service
        SystemCallErrorNumber=EPERM

        [Install]
        WantedBy=multi-user.target
        """
                .formatted(cluster, host.dataDir(), guard(), config(), GuardRefusal.exitCodes());
    }
}
