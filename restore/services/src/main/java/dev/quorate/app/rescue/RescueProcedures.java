package dev.quorate.app.rescue;

import static dev.quorate.ShellText.quoted;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ResultJson;
import dev.quorate.app.host.DataProcedure;
import dev.quorate.app.restore.OwnerProcedure;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.rescue.read.StoppedMember;

import tools.jackson.core.JacksonException;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The shell lines that put a rescued file into service. No line deletes data.
///
/// @param quorate for a cluster that Quorate manages, or a kubeadm cluster that it has adopted
/// @param kubeadm for root on each control plane node
/// @param etcd for root on each node of an etcd that systemd runs
/// @param rancher numbered steps for the k3s or RKE2 server that has the data. The other lists are
///   then empty.
public record RescueProcedures(
        List<String> quorate, List<String> kubeadm, List<String> etcd, List<String> rancher) {

    /// The names come from a damaged file, and are printed for root to run.
    private static final String SAFE = "[A-Za-z0-9_.:/\\[\\]-]{1,300}";

    private record Member(String id, String name, List<String> peerUrls) {}

    static RescueProcedures of(
            Path file, EtcdBinaries binaries, List<StoppedMember> directories, Instant now)
            throws IOException {
        var members = members(directories);
        var tool =
                new DataProcedure.Tool(
                        binaries.directory().resolve(binaries.restoreTool().fileName()).toString(),
                        binaries.origin() == ReleaseOrigin.COPIED);
        var cluster =
                members.size() > 1
                        ? quoted(
                                members.stream()
                                        .flatMap(member ->
                                                member.peerUrls.stream()
                                                        .map(url -> member.name + "=" + url))
                                        .collect(Collectors.joining(",")))
                        : "\"$NAME=$PEER\"";
        var bumps = binaries.version().hashesAtCompactRevision();
        var flags = new ArrayList<String>();
        flags.add("--name \"$NAME\" --initial-advertise-peer-urls \"$PEER\"");
        flags.add("--initial-cluster " + cluster);
        flags.add("--initial-cluster-token rescue-" + now.getEpochSecond());
        if (bumps) {
            flags.add("--bump-revision %d --mark-compacted".formatted(RevisionBump.REVISIONS));
        }
        String nodes = "";
        if (members.size() > 1) {
            nodes =
                    "# Copy the file and %s to the same paths on all %s, and finish each step on all of them.\n"
                            .formatted(
                                    binaries.restoreTool().fileName(),
                                    Text.count(members.size(), "node"));
        } else if (members.isEmpty()) {
            nodes =
                    "# The members are unknown, so this creates a cluster of one."
                            + " Stop any others, and add them again later.\n";
        }
        var kubeadm =
                """
                %s# 1. Stop the control plane. Other pods keep running.
                flag() { sed -n "s/^ *- --$1=//p" /etc/kubernetes/manifests/etcd.yaml; }
                NAME=$(flag name) PEER=$(flag initial-advertise-peer-urls) DATA=$(flag data-dir)
                WAL=$(flag wal-dir | grep . || echo none)
                systemctl stop kubelet
                for pid in $(pidof kube-apiserver kube-controller-manager kube-scheduler); do kill -9 "$pid"; done
                for pid in $(pidof etcd); do ! grep -qzxF -- "--name=$NAME" "/proc/$pid/cmdline" || kill "$pid"; done
                # 2. Install the data.
                %s# 3. Start the control plane. Then restart the kubelets of the other nodes.
                systemctl start kubelet
                until kubectl --kubeconfig /etc/kubernetes/admin.conf get --raw /readyz; do sleep 5; done
                """
                        .formatted(
                                nodes,
                                DataProcedure.install(
                                        tool, file.toString(), flags, Optional.empty()));
        var etcd =
                """
                %s# 1. Stop etcd.
                systemctl stop etcd
                # 2. Install the data. %sDATA must be etcd's --data-dir, not a copy.
                %s%s# 3. Start etcd%s.
                systemctl start --no-block etcd
                """
                        .formatted(
                                nodes,
                                members.size() > 1 ? "Run only the NAME line of this node. " : "",
                                variables(members, directories),
                                DataProcedure.install(
                                        tool, file.toString(), flags, separateLog(directories)),
                                bumps
                                        ? ""
                                        : ", and restart its clients: resumed watches could miss"
                                                + " changes");
        return new RescueProcedures(
                List.of(
                        Subcommand.RESTORE_RUN
                                .on(clusterName(members))
                                .with("--from-file", file, "--in-place")
                                .text()),
                kubeadm.lines().toList(),
                etcd.lines().toList(),
                List.of());
    }

    static RescueProcedures of(Path file, RancherServer server, Instant now) {
        return new RescueProcedures(
                List.of(), List.of(), List.of(), OwnerProcedure.reset(server, file, now));
    }

    private static Optional<Path> separateLog(List<StoppedMember> directories) {
        return directories.stream()
                .filter(StoppedMember::onlyLog)
                .findFirst()
                .map(StoppedMember::dataDir);
    }

    private static String variables(List<Member> members, List<StoppedMember> directories) {
        var lines = new StringBuilder();
        var withData = directories.stream().filter(each -> !each.onlyLog()).toList();
        var fallback = new Member("", "default", List.of("http://localhost:2380"));
        for (var member : members.isEmpty() ? List.of(fallback) : members) {
            var own =
                    withData.stream()
                            .filter(each ->
                                    Long.toHexString(each.log().memberId()).equals(member.id))
                            .findFirst()
                            .orElse(
                                    withData.isEmpty()
                                            ? directories.getFirst()
                                            : withData.getFirst());
            lines.append(
                    "NAME=%s PEER=%s DATA=%s\n"
                            .formatted(
                                    quoted(member.name),
                                    quoted(String.join(",", member.peerUrls)),
                                    own.onlyFile()
                                            ? "DATA_DIR"
                                            : quoted(own.dataDir().toString())));
        }
        if (lines.indexOf("DATA=DATA_DIR\n") >= 0) {
            // The next command must not run with the placeholder.
            lines.append("ls -d \"$DATA\" &&\n");
        }
        return lines.toString();
    }

    /// Guesses the cluster's name from its members' names, or returns a placeholder. Quorate names
    /// its members after their cluster.
    private static String clusterName(List<Member> members) {
        Set<String> names =
                members.stream()
                        .map(member ->
                                member.name.matches(".+-\\d+")
                                        ? member.name.replaceFirst("-\\d+$", "")
                                        : "")
                        .collect(Collectors.toSet());
        return names.size() == 1 && !names.contains("") ? names.iterator().next() : "CLUSTER";
    }

    /// Returns the voters that the most recent directory knows, or none if one is unreadable.
    private static List<Member> members(List<StoppedMember> directories) throws IOException {
        var members = new ArrayList<Member>();
        for (var directory : StoppedMember.mostRecentFirst(directories)) {
            for (var stored : directory.members().entrySet()) {
                try {
                    var json = ResultJson.mapper().readTree(stored.getValue().text());
                    var urls =
                            json.path("peerURLs")
                                    .valueStream()
                                    .map(url -> url.asString(""))
                                    .toList();
                    var name = json.path("name").asString("");
                    if (name.isEmpty() || json.path("isLearner").asBoolean(false)) {
                        continue;
                    }
                    if (!name.matches(SAFE)
                            || urls.isEmpty()
                            || !urls.stream().allMatch(url -> url.matches(SAFE))) {
                        return List.of();
                    }
                    members.add(new Member(stored.getKey(), name, urls));
                } catch (JacksonException _) {
                    return List.of();
                }
            }
            if (!members.isEmpty()) {
                break;
            }
        }
        return members;
    }
}
