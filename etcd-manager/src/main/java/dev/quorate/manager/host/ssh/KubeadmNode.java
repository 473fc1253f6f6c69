package dev.quorate.manager.host.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.WalReader;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Reads and changes the static pods and etcd's data on a kubeadm control plane node, by running
/// the functions of `kubeadm.sh`. Every call can be repeated.
///
/// `data` is etcd's data directory on the node.
public record KubeadmNode(HostSpec host, Path stateRoot, String cluster) {
    /// The directory from which the kubelet runs static pods.
    public static final String MANIFESTS = "/etc/kubernetes/manifests";

    /// The directory that has the manifests while their pods are stopped.
    public static final String STOPPED = MANIFESTS + "/.quorate-stopped";

    private static final String SCRIPT = GuardScript.resource("ssh/kubeadm.sh");
    private static final Duration CALL_MAX = Duration.ofMinutes(5);
    private static final Duration COPY_MAX = Duration.ofHours(2);

    /// Returns the content of each file in [#MANIFESTS] and [#STOPPED], by path.
    public SortedMap<String, String> manifests() throws IOException, InterruptedException {
        var files = new TreeMap<String, String>();
        for (var line : call("inspect the control plane", "list_manifests").lines().toList()) {
            var fields = line.split(" ", -1);
            files.put(decoded(fields[0]), fields.length > 1 ? decoded(fields[1]) : "");
        }
        return files;
    }

    private static String decoded(String base64) {
        return new String(Base64.getDecoder().decode(base64), UTF_8);
    }

    /// What runs on the node, and the copies of etcd's data.
    ///
    /// @param etcdEnabled whether the kubelet has etcd's manifest
    /// @param running whether any component runs or has its manifest
    public record Facts(boolean etcdEnabled, boolean running, List<Directory> directories) {}

    /// A directory that contains `member`.
    ///
    /// @param name `.` for the data directory itself, or else a directory in it
    /// @param mark the incarnation that the data was restored as, or `-`
    /// @param progress `started`, `finished` or `-`
    public record Directory(String name, String mark, String progress) {}

    public Facts facts(String data, String peerUrls) throws IOException, InterruptedException {
        var lines = call("inspect " + data, "facts", data, peerUrls).lines().toList();
        return new Facts(
                lines.contains("enabled"),
                lines.contains("running"),
                lines.stream()
                        .map(line -> line.split(" ", -1))
                        .filter(fields -> fields.length == 3)
                        .map(fields -> new Directory(fields[0], fields[1], fields[2]))
                        .toList());
    }

    public String read(String file) throws IOException, InterruptedException {
        return call("read " + file, "read_file", file);
    }

    /// Returns the ID of the member that wrote the data, unless its WAL is missing or damaged.
    public Optional<MemberId> memberId(String data) throws IOException, InterruptedException {
        return WalReader.writer(
                        Base64.getDecoder().decode(call("inspect " + data, "wal_head", data)))
                .map(HostFacts.Writer::member);
    }

    public long freeBytes(String data) throws IOException, InterruptedException {
        return Long.parseLong(call("inspect " + data, "free_bytes", data));
    }

    /// Uploads and verifies a `member` directory, in place of any that was staged before.
    public void stage(String data, String incarnation, Path member)
            throws IOException, InterruptedException {
        var files = Upload.of(member, "member");
        run(
                "upload the restored data",
                List.of("stage", data, incarnation, files.checksums()),
                files,
                CALL_MAX.plus(files.transferTime()),
                Optional.empty());
    }

    public void discardStaged(String data) throws IOException, InterruptedException {
        call("delete unused restored data", "discard", data);
    }

    /// Stops the API server, the controller manager and the scheduler, also across reboots.
    public void stopApi() throws IOException, InterruptedException {
        call("stop the API server", "stop_api");
    }

    /// Stops etcd, also across reboots.
    public void stopEtcd(String peerUrls) throws IOException, InterruptedException {
        call("stop etcd", "stop_etcd", peerUrls);
    }

    /// Quarantines the member's data and puts the staged data in its place.
    ///
    /// @param old the incarnation of the member's data, which names the quarantine directory
    public void swap(String data, String incarnation, String old)
            throws IOException, InterruptedException {
        call("install the restored data", "swap", data, incarnation, old);
    }

    /// Gives the kubelet this manifest for etcd, and does not wait.
    public void startEtcd(String data, String manifest) throws IOException, InterruptedException {
        call("start etcd", "start_etcd", data, manifest);
    }

    /// Gives the kubelet the other manifests, and does not wait.
    public void startApi() throws IOException, InterruptedException {
        call("start the API server", "start_api");
    }

    /// Marks the member's data as that of a finished restore.
    public void finish(String data) throws IOException, InterruptedException {
        call("finish the restore", "progress", data, "finished");
    }

    /// Returns why the API server's `/readyz` fails, or an empty string.
    public String readiness() throws IOException, InterruptedException {
        return call("probe the API server", "readiness");
    }

    /// Downloads the `member` directory in a data or quarantine directory.
    public void copyData(String data, Path target) throws IOException, InterruptedException {
        var archive = target.resolveSibling(target.getFileName() + ".tar.gz");
        try {
            var call = List.of("copy_data", data);
            run("copy the data", call, _ -> {}, COPY_MAX, Optional.of(archive));
            Download.unpack(archive, target);
        } finally {
            Files.deleteIfExists(archive);
        }
    }

    private String call(String action, String... call) throws IOException, InterruptedException {
        return run(action, List.of(call), _ -> {}, CALL_MAX, Optional.empty());
    }

    private String run(
            String action,
            List<String> call,
            SshConnection.Payload payload,
            Duration deadline,
            Optional<Path> output)
            throws IOException, InterruptedException {
        try {
            var result =
                    new SshConnection(host, stateRoot, "-c " + cluster)
                            .run(SCRIPT, call, payload, deadline, output);
            if (result.exitCode() != 0) {
                var reason = result.err().strip().lines().reduce((_, last) -> last);
                throw failed(
                        ErrorCode.HOST_COMMAND_FAILED,
                        action,
                        reason.orElse("exit code " + result.exitCode()));
            }
            return result.out().strip();
        } catch (SshException denied) {
            throw denied.error();
        } catch (ConnectException silent) {
            throw failed(ErrorCode.HOST_UNREACHABLE, action, String.valueOf(silent.getMessage()));
        }
    }

    private OperatorException failed(ErrorCode code, String action, String reason) {
        return code.error(
                "cannot %s on node %s: %s".formatted(action, host.name(), Text.printable(reason)),
                "quorate host check -c " + cluster);
    }
}
