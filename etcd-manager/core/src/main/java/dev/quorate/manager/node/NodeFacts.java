package dev.quorate.manager.node;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The result of inspecting a node of an adopted cluster.
///
/// @param token of the manager that has claimed the node
/// @param changing whether a script of Quorate is changing the node, or Kubernetes is stopping the
///   pod
/// @param pod present for the pod of a StatefulSet
public record NodeFacts(
        Settings settings,
        Service service,
        Storage storage,
        Log log,
        Optional<FencingToken> token,
        boolean changing,
        boolean runsKubeadm,
        Optional<NodeView.PodView> pod) {
    /// The owner's settings.
    ///
    /// @param initialPeerUrl the node's own entry in its `--initial-cluster`
    /// @param clientUrls those that the member advertises
    /// @param peerCertificate empty if the settings name none
    /// @param membershipOwner the software that adds and removes members, such as Cluster API
    public record Settings(
            String member,
            String peerUrl,
            Optional<String> initialPeerUrl,
            List<String> clientUrls,
            NodeView.Setup setup,
            Optional<Certificate> peerCertificate,
            Optional<String> membershipOwner) {}

    /// @param notAfter empty if the file is missing or has no certificate
    public record Certificate(String file, Optional<Instant> notAfter) {}

    /// @param processAge empty if no etcd process exists
    /// @param failure why the last process exited; known only while there is none
    public record Service(
            NodeView.Activity activity, Optional<Duration> processAge, MemberFailure failure) {
        /// Must agree with `inspect_member` in `member.sh`.
        private static final Duration CRASH_LOOP_ROUND = Duration.ofSeconds(10);

        /// Returns whether etcd does not run, or may be in one round of a crash loop.
        public boolean mayBeDown() {
            return processAge.orElse(Duration.ZERO).compareTo(CRASH_LOOP_ROUND) < 0;
        }
    }

    /// @param mounts the mount points or PVCs of the data directory and of the log, once if they
    ///   are the same
    /// @param freeBytes for the data directory
    /// @param writable whether etcd's user can write to the data directory
    public record Storage(
            HostView.Data data,
            DataFiles files,
            List<String> mounts,
            long freeBytes,
            long logFreeBytes,
            boolean writable) {
        /// Stands for a volume that was not read. It must not look empty, and it rules out no
        /// repair.
        public static Storage unread(List<String> mounts) {
            return new Storage(
                    HostView.Data.PRESENT,
                    DataFiles.NONE,
                    mounts,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    true);
        }
    }

    /// @param writer empty if the log is missing or damaged
    /// @param lastIndex known only for a short log of an etcd that may be down
    /// @param committedIndex at least that of the log's newest Raft snapshot; 0 if unknown
    /// @param restored whether `etcdutl snapshot restore` has created the log recently
    /// @param blank whether the log has at most the entries of a bootstrap
    public record Log(
            Optional<HostFacts.Writer> writer,
            OptionalLong lastIndex,
            long committedIndex,
            boolean restored,
            boolean blank) {
        public static final Log UNREAD =
                new Log(Optional.empty(), OptionalLong.empty(), 0, false, false);
    }

    /// Returns the facts with the peer URL as the member list spells it.
    NodeFacts withPeerUrl(String peerUrl) {
        var listed =
                new Settings(
                        settings.member(),
                        peerUrl,
                        settings.initialPeerUrl(),
                        settings.clientUrls(),
                        settings.setup(),
                        settings.peerCertificate(),
                        settings.membershipOwner());
        return new NodeFacts(listed, service, storage, log, token, changing, runsKubeadm, pod);
    }

    /// Returns the files that may be read for corruption, which those of a running member may not.
    public DataFiles examinableFiles() {
        return service.mayBeDown() ? storage.files() : DataFiles.NONE;
    }

    /// Returns the facts of a pod, which records no fencing token and runs no kubeadm.
    public static NodeFacts ofPod(
            NodeView.PodView pod,
            Settings settings,
            Service service,
            Storage storage,
            Log log,
            boolean changing) {
        return new NodeFacts(
                settings,
                service,
                storage,
                log,
                Optional.empty(),
                changing,
                false,
                Optional.of(pod));
    }
}
