package dev.quorate.manager.observe;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.util.Optional;

/// Describes a node or a pod of an adopted cluster, beyond the [HostView] that every host has.
///
/// @param member the name that the owner's settings give the member
/// @param peerUrl as the member list spells it; empty if the node cannot be inspected and matches
///   no member
/// @param setup empty if the node cannot be inspected
/// @param pod present if the host is the pod of a StatefulSet, and Kubernetes has answered
public record NodeView(
        String member,
        String peerUrl,
        Optional<Setup> setup,
        Activity activity,
        Contents contents,
        Obstacles obstacles,
        Optional<PodView> pod) {

    /// The state of etcd under systemd or the kubelet.
    public enum Activity {
        /// etcd runs, or is restarted each time that it exits.
        RUNNING,
        /// etcd has exited with an error, and systemd has given up.
        FAILED,
        /// The owner has stopped etcd.
        STOPPED,
        /// A stop or a start by Quorate was interrupted or undone. etcd may run.
        PARTLY_BLOCKED,
        /// Quorate has stopped etcd, and nothing starts it, not even a reboot.
        BLOCKED,
        /// The node cannot be inspected.
        UNKNOWN
    }

    /// Describes how the owner runs etcd.
    ///
    /// @param version of the binary or the image, which a running process may not have yet
    /// @param staticPod whether the kubelet runs etcd
    /// @param runsApi whether the kubelet also runs an API server
    /// @param startsAtBoot false for a disabled unit
    public record Setup(
            EtcdVersion version,
            String dataDir,
            boolean staticPod,
            boolean runsApi,
            boolean startsAtBoot) {}

    /// Compares the node's data with what Quorate has seen there before.
    ///
    /// @param recorded whether Quorate has seen the current member serve from this node
    /// @param emptied whether etcd has created new data after the member's data was lost
    /// @param obsolete whether the log was that of no member when Quorate last saw the member list
    /// @param blank whether the log has at most the entries of a bootstrap
    /// @param reachedIndex a Raft index that this data is known to have reached
    /// @param separate present if the node serves a cluster of its own
    /// @param lastExit why etcd last exited, according to its log
    public record Contents(
            boolean recorded,
            boolean emptied,
            boolean obsolete,
            boolean blank,
            long reachedIndex,
            Optional<Separate> separate,
            MemberFailure lastExit) {
        public static final Contents NONE =
                new Contents(false, false, false, false, 0, Optional.empty(), MemberFailure.NONE);
    }

    /// A cluster that has its own quorum.
    public record Separate(int members, long appliedIndex, long revision) {
        /// Returns whether this may be the cluster to keep, instead of the observed one.
        public boolean mayBeAheadOf(ClusterView other) {
            return members > 1
                    || appliedIndex >= other.appliedIndexMax()
                    || revision > other.revision();
        }
    }

    /// @param inspection why the node cannot be inspected
    /// @param otherOwner why this manager must not change the cluster's members
    /// @param join why a new member would fail on this node
    /// @param changing whether a script of Quorate is still running there, perhaps for a killed
    ///   command
    /// @param claimed whether a manager has claimed the node
    public record Obstacles(
            Optional<NodeProblem> inspection,
            Optional<NodeProblem> otherOwner,
            Optional<NodeProblem> join,
            boolean changing,
            boolean runsKubeadm,
            boolean claimed) {}

    /// Describes the pod of a StatefulSet. Reading its volume takes a Job, so the volume is read
    /// only while the pod fails or is blocked.
    ///
    /// @param state the pod's state in words, such as `CrashLoopBackOff after 7 restarts`
    /// @param volumeProblem why the volume was not read, although the pod fails or is blocked, or
    ///   why a pending pod lacks it
    /// @param unfit why Quorate cannot repair this pod now, such as a rollout or a missing right
    /// @param survivor whether a quorum recovery has blocked the pod. Other pods may then destroy
    ///   its data when it starts.
    /// @param stopHook whether a command runs before etcd is stopped. That of Bitnami's charts
    ///   before version 11 removes the member.
    /// @param startMax how long a learner may run before a probe kills it
    /// @param kubectl the start of a kubectl command for the pod's namespace
    public record PodView(
            String name,
            Phase phase,
            String state,
            boolean volumeRead,
            Optional<NodeProblem> volumeProblem,
            Optional<NodeProblem> unfit,
            boolean survivor,
            boolean stopHook,
            Optional<Duration> startMax,
            String kubectl) {
        /// Keeps a deleted pod's name taken, so that the StatefulSet starts no successor.
        public static final String FINALIZER = "quorate.dev/blocked";

        /// How far Kubernetes has come with a pod, whether or not it is blocked.
        public enum Phase {
            /// The StatefulSet no longer has this replica.
            SURPLUS,
            NOT_CREATED,
            /// The pod's node does not report, so its state is stale.
            NODE_SILENT,
            /// etcd has not run yet, as without a node, a volume or the image.
            PENDING,
            /// etcd has had its chance, and the pod is not ready.
            FAILING,
            /// etcd is starting, ready or stopping.
            STARTED
        }

        /// Returns the command that releases a pod without any check.
        public static Remedy release(String kubectl, String pod) {
            return Remedy.shell(
                    "%s patch pod %s -p '{\"metadata\":{\"$deleteFromPrimitiveList/finalizers\":[\"%s\"]}}'"
                            .formatted(kubectl, pod, FINALIZER));
        }

        /// See [#release(String, String)].
        public Remedy release() {
            return release(kubectl, name);
        }

        /// Returns a kubectl command in the pod's namespace.
        public Remedy kubectl(String arguments) {
            return Remedy.shell("%s %s".formatted(kubectl, arguments));
        }

        private PodView afterStep() {
            return new PodView(
                    name,
                    phase,
                    state,
                    true,
                    Optional.empty(),
                    unfit,
                    survivor,
                    stopHook,
                    startMax,
                    kubectl);
        }
    }

    /// Says why a node or a pod cannot be inspected or changed. It has the parts of an error.
    public record NodeProblem(ErrorCode code, String text, Remedy remedy) {
        public static NodeProblem of(OperatorException error) {
            return new NodeProblem(error.code(), error.problem(), error.remedy());
        }
    }

    /// Returns whether nothing is known about the data. The host then counts as having data of no
    /// known member.
    public boolean unread() {
        return pod.filter(at -> !at.volumeRead()).isPresent();
    }

    /// Returns `pod` or `node`, for messages.
    public String kind() {
        return pod.isPresent() ? "pod" : "node";
    }

    public boolean blocked() {
        return activity == Activity.BLOCKED;
    }

    /// Returns whether Quorate has begun to block etcd, and has not finished to unblock it.
    public boolean hasBlock() {
        return blocked() || activity == Activity.PARTLY_BLOCKED;
    }

    /// Returns the node after a start or a stop, for a preview.
    public NodeView after(Activity next) {
        return new NodeView(
                member,
                peerUrl,
                setup,
                next,
                Contents.NONE,
                obstacles,
                pod.map(PodView::afterStep));
    }

    /// Returns clauses for a plan, each after a semicolon.
    public String notesOnStop() {
        var notes = new StringBuilder("; " + howToBlock());
        if (pod.filter(PodView::stopHook).isPresent()) {
            notes.append("; its stop hook runs, and may remove the member");
        }
        contents.separate().ifPresent(own -> notes.append("; " + describe(own)));
        if ((contents.separate().isPresent() || contents.emptied())
                && !setup.orElseThrow().runsApi()) {
            notes.append(
                    "; restart the clients that may have cached its data, such as API servers");
        }
        return notes.toString();
    }

    private String howToBlock() {
        if (pod.isPresent()) {
            return "this deletes the pod, and a finalizer keeps Kubernetes from creating the next"
                    + " one until Quorate starts etcd";
        }
        if (setup.orElseThrow().staticPod()) {
            return "this restarts the kubelet, and moves etcd's manifest to .quorate-stopped until"
                    + " Quorate starts etcd";
        }
        return "a drop-in blocks the unit until Quorate starts it";
    }

    private String describe(Separate own) {
        // An empty etcd has revision 1.
        String writes =
                own.revision() > 1
                        ? "has accepted writes up to revision " + own.revision()
                        : "has accepted no write so far";
        return "the %s serves a separate cluster, whose writes will be only in the quarantine; it %s"
                .formatted(kind(), writes);
    }

    /// Returns what the operator must know about a start, in the form of [#notesOnStop].
    public String notesOnStart() {
        if (setup.orElseThrow().runsApi()) {
            return "; this restarts the node's API server";
        }
        return setup.orElseThrow().startsAtBoot()
                ? ""
                : "; the unit is disabled, so enable it if etcd should start at boot";
    }
}
