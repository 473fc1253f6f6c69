package dev.quorate.app.status.rules;

import dev.quorate.Text;
import dev.quorate.app.status.model.MemberStatus.State;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// Says why a pod has no healthy voter, from its state, its log and its volume.
///
/// @param view has the pods as its hosts
record PodFault(ClusterView view, HostView host, PodView pod) {
    /// The findings. The first that applies is the cause.
    enum Cause {
        /// The pod's member responds, or nothing is known beyond what etcd's API shows.
        NONE,
        /// The responding members lack writes that the pod's volume has.
        AHEAD,
        SEPARATE,
        SURPLUS,
        NOT_CREATED,
        NODE_SILENT,
        PENDING,
        LEARNER,
        REMOVED,
        NO_MEMBER,
        EMPTIED,
        ROLLED_BACK,
        FOREIGN_DATA,
        CORRUPT,
        /// The pod may be ahead, but its volume was not read.
        NEVER_SERVED,
        /// Quorate has stopped a member that did not fail.
        STOPPED,
        UNKNOWN
    }

    /// Returns one for each pod that could be inspected.
    static List<PodFault> of(ClusterView view) {
        return view.hosts().stream()
                .flatMap(host ->
                        host.requireNode().pod().map(pod -> new PodFault(view, host, pod)).stream())
                .toList();
    }

    String name() {
        return host.name();
    }

    NodeView node() {
        return host.requireNode();
    }

    Optional<MemberView> member() {
        return view.memberAt(host.peerUrl());
    }

    private MemberFailure failure() {
        return node().contents().lastExit();
    }

    Cause cause() {
        if (member().filter(seen -> seen.member().learner()).isPresent()) {
            return placement().orElse(Cause.LEARNER);
        }
        if (responds()) {
            return Cause.NONE;
        }
        if (node().contents().separate().isPresent()) {
            return Cause.SEPARATE;
        }
        if (view.quorum().held() && view.lacksWritesOf(host)) {
            return Cause.AHEAD;
        }
        // Bringing such a pod back could destroy the only copy of the data.
        if (node().unread() && view.quorum().held() && view.hasUnservedMemberAt(host.peerUrl())) {
            return Cause.NEVER_SERVED;
        }
        return placement().or(this::membership).or(this::data).orElseGet(this::otherCause);
    }

    /// A member may have another peer URL than the template suggests.
    private boolean responds() {
        return host.answered().isPresent()
                || view.members().stream()
                        .anyMatch(seen ->
                                seen.answered().isPresent()
                                        && seen.member().name().equals(node().member()));
    }

    private Optional<Cause> placement() {
        if (node().blocked() && pod.phase() != PodView.Phase.SURPLUS) {
            return Optional.empty();
        }
        return switch (pod.phase()) {
            case SURPLUS -> Optional.of(Cause.SURPLUS);
            case NOT_CREATED -> Optional.of(Cause.NOT_CREATED);
            case NODE_SILENT -> Optional.of(Cause.NODE_SILENT);
            case PENDING -> Optional.of(Cause.PENDING);
            case STARTED, FAILING -> Optional.empty();
        };
    }

    private Optional<Cause> membership() {
        // The log may be that of an earlier member, whose data is already quarantined.
        boolean hasData = host.data() == HostView.Data.PRESENT;
        if (hasData && failure().cause() == MemberFailure.Cause.REMOVED && !bootstrappedAgain()) {
            return Optional.of(Cause.REMOVED);
        }
        if (member().isPresent() || view.membership().filter(Membership::confirmed).isEmpty()) {
            return Optional.empty();
        }
        boolean wasMember = hasLog() && !host.hasLogOf(MemberId.NONE) && !isRolledBack();
        return Optional.of(wasMember ? Cause.REMOVED : Cause.NO_MEMBER);
    }

    private Optional<Cause> data() {
        if (isEmptied()) {
            return Optional.of(Cause.EMPTIED);
        }
        if (isRolledBack()) {
            return Optional.of(Cause.ROLLED_BACK);
        }
        if (hasLog() && member().filter(seen -> !host.hasLogOf(seen.member().id())).isPresent()) {
            return Optional.of(Cause.FOREIGN_DATA);
        }
        return host.exitCause().filter(HostView.ExitCause::corrupt).map(_ -> Cause.CORRUPT);
    }

    private boolean hasLog() {
        return host.dataOwner().flatMap(owner -> owner.id()).isPresent();
    }

    /// etcd asks its peers whether it was bootstrapped only if it has no log.
    private boolean isEmptied() {
        if (node().unread()) {
            return failure().evidence().contains("has already been bootstrapped");
        }
        return host.data() == HostView.Data.NONE
                || (host.data() == HostView.Data.PARTIAL && !hasLog());
    }

    private boolean isRolledBack() {
        return failure().cause() == MemberFailure.Cause.ROLLED_BACK
                || node().contents().emptied()
                || bootstrappedAgain();
    }

    /// Returns whether the log has another ID than the pod's member, and only the entries of a
    /// bootstrap. On an empty volume, a pod that was once repaired takes its first ID again, and
    /// etcd then says that it was removed.
    private boolean bootstrappedAgain() {
        return hasLog()
                && !host.hasLogOf(MemberId.NONE)
                && member().filter(seen -> !host.hasLogOf(seen.member().id())).isPresent()
                && node().contents().reachedIndex() <= view.members().size();
    }

    private Cause otherCause() {

        if (node().blocked()) {
            boolean intact = hasLog() && failure().equals(MemberFailure.NONE);
            return intact ? Cause.STOPPED : Cause.UNKNOWN;
        }
        return pod.phase() == PodView.Phase.FAILING ? Cause.UNKNOWN : Cause.NONE;
    }

    /// Returns a sentence that begins with the pod's name.
    String describe() {
        String state = node().blocked() ? "blocked" : pod.state();
        return name()
                + switch (cause()) {
                    case NONE -> " is " + state;
                    case AHEAD ->
                            " may have the only copy of acknowledged writes: its data has reached Raft index %d, and the pods that respond may have started empty"
                                    .formatted(node().contents().reachedIndex());
                    case SEPARATE ->
                            " serves a separate cluster (revision %d); writes to it are not in this cluster (revision %d)"
                                    .formatted(
                                            node().contents().separate().orElseThrow().revision(),
                                            view.revision());
                    case SURPLUS -> " is no longer a replica of the StatefulSet";
                    case NOT_CREATED -> " has no pod: Kubernetes has not created it";
                    case NODE_SILENT -> " is %s, so etcd may still run there".formatted(state);
                    case PENDING -> " has not started (%s)".formatted(state);
                    case LEARNER -> " is still a learner (%s)".formatted(state);
                    case REMOVED ->
                            " was removed from the cluster, and cannot rejoin with its data (%s)"
                                    .formatted(state);
                    case NO_MEMBER -> " is not in the member list (%s)".formatted(state);
                    case EMPTIED ->
                            " has lost its data: its volume was emptied, or its PVC is new (%s)"
                                    .formatted(state);
                    case ROLLED_BACK ->
                            " has lost its data: it has bootstrapped again on an empty volume, or its volume was rolled back (%s)"
                                    .formatted(state);
                    case FOREIGN_DATA ->
                            " has the data of a removed member or of another cluster (%s)"
                                    .formatted(state);
                    case CORRUPT -> " has corrupt data (%s)".formatted(state);
                    case NEVER_SERVED ->
                            " has never served in this cluster, so the other pods may have started empty; its data is unknown (%s)"
                                    .formatted(state);
                    case STOPPED -> " was stopped by Quorate";
                    case UNKNOWN -> " is down (%s)%s".formatted(state, whyDown());
                };
    }

    private String whyDown() {
        return switch (failure().cause()) {
            case DISK_FULL -> ": its volume is full";
            case PERMISSION -> ": etcd may not use its files";
            case TLS_FILES -> ": its certificates are missing or invalid";
            case CONFIG, PORT_TAKEN -> ": its settings are invalid";
            case NONE,
                    UNKNOWN,
                    CLUSTER_MISMATCH,
                    PEERS_UNREACHABLE,
                    REMOVED,
                    ROLLED_BACK,
                    REFUSED ->
                    ", and the cause is unknown" + whyUnknown();
        };
    }

    private String whyUnknown() {
        if (host.dataBytes() > DataDiagnosis.REPORT_BYTES_MAX) {
            return "; its data (%s) is too large to check for corruption"
                    .formatted(Text.size(host.dataBytes()));
        }
        return node().unread() ? "; its volume was not read" : "";
    }

    /// Returns whether etcd's log shows a fault that a new member would have too.
    boolean needsOtherFix() {
        return host.exitCause().filter(exit -> exit.beforeData() || exit.diskFull()).isPresent()
                || failure().cause() == MemberFailure.Cause.PERMISSION;
    }

    boolean hasLostData() {
        return cause() == Cause.EMPTIED || cause() == Cause.ROLLED_BACK;
    }

    /// Returns etcd's fatal line, or the damage in its files.
    Optional<String> evidence() {
        if (cause() == Cause.CORRUPT) {
            return host.exitCause().map(HostView.ExitCause::text);
        }
        return Optional.of(failure().evidence()).filter(line -> !line.isEmpty());
    }

    /// Returns the state for the member table, unless etcd's API shows as much.
    Optional<State> state() {
        return switch (cause()) {
            case EMPTIED, ROLLED_BACK, FOREIGN_DATA -> Optional.of(State.LOST);
            case CORRUPT -> Optional.of(State.CORRUPT);
            case STOPPED -> Optional.of(State.STOPPED);
            case NOT_CREATED, PENDING, REMOVED, UNKNOWN -> Optional.of(State.DOWN);
            case NONE, AHEAD, SEPARATE, SURPLUS, NODE_SILENT, LEARNER, NO_MEMBER, NEVER_SERVED ->
                    Optional.empty();
        };
    }
}
