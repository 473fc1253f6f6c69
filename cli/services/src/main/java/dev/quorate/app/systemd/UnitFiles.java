package dev.quorate.app.systemd;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.release.Machine;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Generates the text of the daemon's unit.
final class UnitFiles {
    static final Path UNIT = Machine.DAEMON_UNIT;
    static final Path CREDENTIALS = Path.of("/etc/quorate/store.env");

    private UnitFiles() {}

    /// Returns the daemon's systemd unit. Options that mount a new `/proc`, such as
    /// `ProtectKernelTunables`, must not be added. In a system container they change the boot ID,
    /// and the daemon and commands would then consider each other's locks and members dead.
    static String unit(String user, Map<String, String> environment, List<String> command) {
        return """
        # Written by "quorate daemon install", which replaces this file.
        # To change a setting, run: systemctl edit quorate
        [Unit]
        Description=Quorate etcd cluster manager
        Wants=network-online.target
        After=network-online.target
        StartLimitIntervalSec=0

        [Service]
        Type=notify
        User=%s
        %s
        EnvironmentFile=-%s
        ExecStart=%s
        Restart=always
        RestartSec=5
        WatchdogSec=120
        WatchdogSignal=SIGKILL
        TimeoutStopSec=60
        LimitNOFILE=65536

        # Local etcd members run in this unit, and must keep running when the daemon stops.
        KillMode=process
        OOMPolicy=continue

        # /etc, /home, /proc and /tmp stay visible: they may hold credentials, etcd or backups.
        ReadOnlyPaths=-/boot -/proc/sys -/sys -/usr/bin -/usr/lib -/usr/sbin
        NoNewPrivileges=yes
        # Root reads other users' files, finds and stops members, runs drills as another user,
        # and may listen on port 443. Hooks have the same limits.
        CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL CAP_SETGID CAP_SETUID
        CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_SYS_PTRACE
        SystemCallFilter=@system-service
        SystemCallErrorNumber=EPERM
        UMask=0077
        ProtectClock=yes
        ProtectKernelLogs=yes
        ProtectKernelModules=yes
        PrivateDevices=yes
        PrivateMounts=yes
        RestrictSUIDSGID=yes
        RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
        RestrictNamespaces=yes
        RestrictRealtime=yes
        LockPersonality=yes
        SystemCallArchitectures=native

        [Install]
        WantedBy=multi-user.target
        """
                .formatted(
                        user,
                        environment.entrySet().stream()
                                .map(each -> environmentLine(each.getKey(), each.getValue()))
                                .collect(Collectors.joining("\n")),
                        CREDENTIALS,
                        command.stream()
                                .map(argument -> word(argument).replace("$", "$$"))
                                .collect(Collectors.joining(" ")));
    }

    /// Returns the variables that [#environmentLine] has written to a unit.
    static Map<String, String> environment(List<String> unit) {
        var variables = new TreeMap<String, String>();
        unit.stream()
                .map(Pattern.compile("Environment=(\"?)(\\w+)=(.*)\\1")::matcher)
                .filter(Matcher::matches)
                .forEach(line ->
                        variables.put(
                                line.group(2), line.group(3).replaceAll("\\\\(.)|%(%)", "$1$2")));
        return variables;
    }

    static String environmentLine(String name, String value) {
        return "Environment=" + word(name + "=" + value);
    }

    /// Quotes a word as systemd.syntax(7) requires, and escapes the specifiers of systemd.unit(5).
    private static String word(String text) {
        requireOneLine(text, "'%s'".formatted(Text.printable(text)));
        return text.matches("[\\w/.:=@+-]+")
                ? text
                : '"' + text.replaceAll("[\\\\\"]", "\\\\$0").replace("%", "%%") + '"';
    }

    static void requireOneLine(String value, String name) {
        if (value.chars().anyMatch(Character::isISOControl)) {
            throw ErrorCode.USAGE.error(
                    "cannot install the daemon: %s contains a control character".formatted(name),
                    Remedy.check("correct the value, then run the same command again"));
        }
    }
}
