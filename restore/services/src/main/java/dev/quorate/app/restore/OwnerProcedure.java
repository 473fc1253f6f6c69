package dev.quorate.app.restore;

import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.host.DataProcedure;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Provides the values for the steps that the owner of an adopted cluster takes to repair it or to
/// put a snapshot file in place. The steps depend on the software that installed etcd.
///
/// @param members the members as last observed
/// @param at part of the cluster token, which must be the same on all nodes
public record OwnerProcedure(AdoptedAccess spec, List<KnownMembers.Member> members, Instant at) {
    /// The location of the snapshot file on the manager and on each node.
    static final String SNAPSHOT = "/root/etcd-restore.db";

    static OwnerProcedure of(AdoptedAccess spec, KnownMembers known, Instant at) {
        return new OwnerProcedure(spec, known.members(), at);
    }

    InstallationKind installation() {
        return spec.installation();
    }

    /// Returns the unit that runs etcd or its supervisor, without `.service`, if it is known.
    Optional<String> unit() {
        return spec.rancher()
                .map(RancherServer::unit)
                .or(spec::systemdUnit)
                .or(spec.layout()::supervisor)
                .map(name -> name.replaceFirst("\\.service$", ""));
    }

    /// Returns a command for the unit, or a placeholder if no unit is known.
    ///
    /// @param verb `start` or `stop`
    String control(String systemctl, String verb) {
        return unit().map(name -> "systemctl %s %s".formatted(systemctl, name))
                .orElse(
                        "%s_ETCD  # Quorate does not know what runs etcd. With Compose: docker compose %s SERVICE"
                                .formatted(verb.toUpperCase(Locale.ROOT), verb));
    }

    RancherServer server() {
        return spec.rancher().orElseThrow();
    }

    /// Returns a path in the data directory of k3s or RKE2, quoted for a shell.
    String serverPath(String relative) {
        return ShellText.quoted(server().dataDir().resolve(relative).toString());
    }

    /// Returns the steps of a restore as a numbered list with indented commands.
    ///
    /// @param toFile the command that writes the snapshot file
    List<String> numbered(String cluster, String toFile) {
        var parameters = Map.<String, Object>of("owner", this, "name", cluster, "toFile", toFile);
        return numbered(Templates.RUNBOOK.lines("manualRestore", parameters));
    }

    /// Returns the numbered steps that reset k3s or RKE2 to a snapshot file. The cluster need not
    /// be adopted.
    public static List<String> reset(RancherServer server, Path file, Instant at) {
        AdoptedAccess spec =
                new AdoptedAccess(
                                List.of(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                server.installation())
                        .withLayout(server.layout());
        String toFile =
                Subcommand.RESTORE_RUN.with("--from-file", file, "--to-file", SNAPSHOT).text();
        var steps =
                new ArrayList<>(
                        List.of(
                                "On the server that you will reset, write a copy with a raised"
                                        + " revision:",
                                "```sh",
                                toFile,
                                "```"));
        steps.addAll(
                Templates.RUNBOOK.lines(
                        "replaceData", Map.of("owner", new OwnerProcedure(spec, List.of(), at))));
        return numbered(steps);
    }

    private static List<String> numbered(List<String> markdown) {
        var lines = new ArrayList<String>();
        var code = false;
        var step = 0;
        for (var line : markdown) {
            if (line.startsWith("```")) {
                code = !code;
            } else if (!line.isEmpty()) {
                lines.add(code ? "     " + line : ++step + ". " + line);
            }
        }
        return lines;
    }

    /// Returns the files that a restore needs besides the snapshot.
    String alsoNeeded() {
        return switch (installation()) {
            case KUBEADM ->
                    "`/etc/kubernetes/pki`, the kubeadm configuration, and the file named by the"
                            + " API server's `--encryption-provider-config`";
            case KUBESPRAY ->
                    "the Kubespray inventory with its credentials, `/etc/ssl/etcd` and"
                            + " `/etc/kubernetes/ssl`";
            case K3S, RKE2 ->
                    "the configuration of the servers and `%s`, without which no new machine can use a backup"
                            .formatted(server().tokenFile());
            case STATEFULSET -> "the manifests or Helm values of the StatefulSet, and its Secrets";
            case DEBIAN, SYSTEMD, OTHER -> "etcd's configuration and certificates";
        };
    }

    /// Returns whether etcd is embedded in k3s or RKE2.
    boolean rancher() {
        return spec.rancher().isPresent();
    }

    /// Returns the discovered data directory of a member, or else the default of its installer.
    private Optional<String> dataDir(String member) {
        Optional<String> usual =
                switch (installation()) {
                    case DEBIAN -> Optional.of("/var/lib/etcd/default");
                    case KUBEADM, KUBESPRAY -> Optional.of("/var/lib/etcd");
                    case K3S, RKE2, SYSTEMD, STATEFULSET, OTHER -> Optional.empty();
                };
        return spec.layout()
                .data()
                .ofMember(member)
                .map(Path::toString)
                .or(() -> usual)
                .map(ShellText::quoted);
    }

    /// Returns the condition that `$fd` is the database of a kubeadm member.
    String isDatabase() {
        return Stream.concat(Stream.of(""), members.stream().map(KnownMembers.Member::name))
                .flatMap(member -> dataDir(member).stream())
                .distinct()
                .map("[ \"$fd\" -ef %s/member/snap/db ]"::formatted)
                .collect(Collectors.joining(" || "));
    }

    /// Returns the lines that set `DATA` for the next command, which does not run with a
    /// placeholder.
    ///
    /// @param member empty for any member
    String setData(String member) {
        return likelyLog(member)
                + dataDir(member)
                        .map("DATA="::concat)
                        .orElse(
                                "DATA=DATA_DIR  # not discovered: the absolute path of etcd's"
                                        + " --data-dir, or of its volume on the host\n"
                                        + "ls -d \"$DATA\" &&");
    }

    /// Returns a shell line that tries another member's log directory, or nothing. A member that
    /// was never inspected probably keeps its log where another member does.
    private String likelyLog(String member) {
        NodeLayout.Directories logs = spec.layout().wal();
        if (member.isEmpty() || logs.ofMember(member).isPresent()) {
            return "";
        }
        return members.stream()
                .flatMap(other -> logs.ofMember(other.name()).stream())
                .findFirst()
                .map(path ->
                        "[ ! -d %1$s ] || WAL=%1$s  # the --wal-dir of another member\n"
                                .formatted(ShellText.quoted(path.toString())))
                .orElse("");
    }

    List<KnownMembers.Member> started() {
        return members.stream().filter(member -> !member.name().isEmpty()).toList();
    }

    String initialCluster() {
        return started().stream()
                .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
                .collect(Collectors.joining(","));
    }

    private List<EtcdVersion> versions() {
        return members.stream()
                .flatMap(member -> member.version().flatMap(EtcdVersion::reported).stream())
                .toList();
    }

    /// Returns the program that restores the snapshot file. Many installations of 3.5 have only
    /// `etcdctl`.
    String tool() {
        List<EtcdVersion> versions = versions();
        boolean old = versions.stream().anyMatch(version -> !version.restoresWithEtcdutl());
        boolean sufficient =
                !versions.isEmpty() && versions.stream().allMatch(EtcdVersion::etcdctlRestores);
        return old || sufficient ? "etcdctl" : "etcdutl";
    }

    /// Returns whether the image of some kubeadm member is known to lack [#tool()].
    boolean imageLacksTool() {
        return tool().equals("etcdutl")
                && versions().stream().anyMatch(version -> !version.kubeadmImageHasEtcdutl());
    }

    /// Returns where a kubeadm node keeps the tool that was copied from etcd's container.
    String copiedTool() {
        return "/root/" + tool() + "-copy";
    }

    /// Returns the commands that install the snapshot file for a member.
    String install(KnownMembers.Member member) {
        var copied = installation() == InstallationKind.KUBEADM;
        var tool = new DataProcedure.Tool(copied ? copiedTool() : tool(), copied);
        var flags =
                List.of(
                        "--name %s --initial-advertise-peer-urls %s"
                                .formatted(
                                        ShellText.quoted(member.name()),
                                        ShellText.quoted(String.join(",", member.peerUrls()))),
                        "--initial-cluster " + ShellText.quoted(initialCluster()),
                        "--initial-cluster-token restore-" + at.getEpochSecond());
        return DataProcedure.install(
                tool, SNAPSHOT, flags, spec.layout().wal().ofMember(member.name()));
    }

    /// Returns the commands that quarantine a member's data and start its unit.
    String startEmpty() {
        // A comment must not hide the parenthesis that follows the command.
        return DataProcedure.quarantine(
                control("enable --now", "start") + (unit().isPresent() ? "" : "\n"));
    }
}
