package dev.quorate.nodes.kubeadm;

import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.RestartTiming;
import dev.quorate.restore.adopted.ServerSettings;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The settings of a member, from the manifest that kubeadm wrote.
///
/// @param dataDir the data directory on the node
/// @param caFile the file on the node with the CA of etcd's clients
public record EtcdManifest(String text, EtcdNode.Member member, String dataDir, String caFile) {
    private static final Pattern TAG = Pattern.compile(":v?(\\d+\\.\\d+\\.\\d+)[^/]*$");
    private static final Pattern CLUSTER =
            Pattern.compile("(?m)^( *- +)[\"']?--initial-cluster=.*(\\R)");
    private static final Pattern STATE =
            Pattern.compile("(?m)^ *- +[\"']?--initial-cluster-state=.*\\R");

    /// @throws IllegalArgumentException if the manifest cannot be used; the message completes "the
    ///   manifest"
    static EtcdManifest parse(String text) {
        var pod = StaticPod.parse(text).orElseThrow(() -> unusable("does not declare a pod"));
        ServerSettings settings = ServerSettings.ofManifest(text);
        for (var unsupported : List.of("config-file", "wal-dir")) {
            if (settings.get(unsupported).isPresent()) {
                throw unusable("has --" + unsupported);
            }
        }
        if (settings.enabled("force-new-cluster")) {
            throw unusable("has --force-new-cluster");
        }
        var tag = TAG.matcher(pod.image());
        var version =
                tag.find() ? EtcdVersion.reported(tag.group(1)) : Optional.<EtcdVersion>empty();
        var ca = required(pod, settings, "trusted-ca-file");
        var directory = ca.substring(0, Math.max(0, ca.lastIndexOf('/')));
        var manifest =
                new EtcdManifest(
                        text,
                        new EtcdNode.Member(
                                required(pod, settings, "name"),
                                required(pod, settings, "initial-advertise-peer-urls"),
                                List.of(required(pod, settings, "initial-cluster").split(",")),
                                Optional.empty(),
                                version.orElseThrow(
                                        () -> unusable("has no etcd version in its image tag")),
                                RestartTiming.of(settings)),
                        pod.hostPath(required(pod, settings, "data-dir"))
                                .orElseThrow(() -> unusable("mounts no hostPath at --data-dir")),
                        pod.hostPath(directory).orElse(directory)
                                + ca.substring(directory.length()));
        // The edit must not fail after the control plane has been stopped.
        var _ = manifest.joining("member=https://192.0.2.1:2380");
        return manifest;
    }

    /// Returns the text with which this member can never bootstrap a cluster of its own. All other
    /// lines are unchanged.
    ///
    /// @param initialCluster every member, as `name=url,...`
    public String joining(String initialCluster) {
        var edited =
                CLUSTER.matcher(STATE.matcher(text).replaceAll(""))
                        .replaceAll(
                                "$1--initial-cluster=%s$2$1--initial-cluster-state=existing$2"
                                        .formatted(Matcher.quoteReplacement(initialCluster)));
        ServerSettings settings = ServerSettings.ofManifest(edited);
        if (!settings.get("initial-cluster").equals(Optional.of(initialCluster))
                || !settings.get("initial-cluster-state").equals(Optional.of("existing"))) {
            throw unusable("has no --initial-cluster on a line of its own");
        }
        return edited;
    }

    /// Requires kubeadm's form `--flag=value`, by which `kubeadm.sh` recognizes the process.
    private static String required(StaticPod pod, ServerSettings settings, String flag) {
        String value = settings.get(flag).orElseThrow(() -> unusable("has no --" + flag));
        if (!pod.flag(flag).equals(Optional.of(value))) {
            throw unusable("does not set --%s as --%s=VALUE in its command".formatted(flag, flag));
        }
        return value;
    }

    private static IllegalArgumentException unusable(String reason) {
        return new IllegalArgumentException(reason);
    }
}
