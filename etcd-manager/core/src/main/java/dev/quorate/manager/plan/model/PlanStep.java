package dev.quorate.manager.plan.model;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

import dev.quorate.certs.CaRotation;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// A single change to a cluster or a host. A step never waits and can be repeated after an
/// interruption.
///
/// Hosts are identified by their name in the spec.
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
public sealed interface PlanStep {
    /// Installs certificates and a member record that permits one start with an empty data
    /// directory. A node of an adopted cluster gets a log header instead.
    ///
    /// @param id empty in a new cluster, where etcd assigns the ID at the first start
    @JsonTypeName("PrepareHost")
    record PrepareHost(String host, String member, Incarnation incarnation, Optional<MemberId> id)
            implements PlanStep {}

    /// Installs certificates and a member record on a host that will receive restored data.
    @JsonTypeName("PrepareHostForRestore")
    record PrepareHostForRestore(String host, String member, Incarnation incarnation)
            implements PlanStep {}

    /// Moves a restored data directory into place.
    @JsonTypeName("InstallRestoredData")
    record InstallRestoredData(String host, String member, Incarnation incarnation)
            implements PlanStep {}

    /// Starts a host's member through the start guard.
    @JsonTypeName("StartMember")
    record StartMember(String host, String member, StartMode mode) implements PlanStep {}

    /// Records the ID that etcd assigned to a member. From then on, an empty data directory means
    /// data loss.
    @JsonTypeName("RecordMemberId")
    record RecordMemberId(String host, String member, MemberId id, long clusterId)
            implements PlanStep {}

    @JsonTypeName("StopMember")
    record StopMember(String host, String member) implements PlanStep {}

    /// Adds a non-voting member.
    @JsonTypeName("AddLearner")
    record AddLearner(String host, String member, String peerUrl) implements PlanStep {}

    /// Promotes a learner that has caught up.
    @JsonTypeName("PromoteLearner")
    record PromoteLearner(MemberId id, String member) implements PlanStep {}

    @JsonTypeName("RemoveMember")
    record RemoveMember(MemberId id, String member) implements PlanStep {}

    @JsonTypeName("MoveLeader")
    record MoveLeader(MemberId from, MemberId to, String member) implements PlanStep {}

    /// A step that works on whole databases. Unlike other steps, it lasts until etcd has finished
    /// the work.
    sealed interface DatabaseStep extends PlanStep {}

    /// Discards the history before a revision.
    @JsonTypeName("Compact")
    record Compact(long revision) implements DatabaseStep {}

    @JsonTypeName("Defragment")
    record Defragment(MemberId id, String member) implements DatabaseStep {}

    /// Disarms all NOSPACE alarms.
    @JsonTypeName("DisarmAlarm")
    record DisarmAlarm() implements DatabaseStep {}

    /// Compares the HashKV of a new voter with that of another one, or the leader's with those of
    /// all other voters.
    ///
    /// @param otherId [MemberId#NONE] for all other voters
    /// @param term the Raft term of the leader; empty for a new voter
    @JsonTypeName("CompareData")
    record CompareData(
            MemberId id, String member, MemberId otherId, String other, Optional<Long> term)
            implements DatabaseStep {
        public static CompareData ofLeader(MemberId id, String member, long term) {
            return new CompareData(
                    id, member, MemberId.NONE, "the other voters", Optional.of(term));
        }
    }

    /// Enables a downgrade, which makes etcd lower the cluster version.
    ///
    /// @param to empty to cancel the downgrade
    @JsonTypeName("SetDowngrade")
    record SetDowngrade(Optional<EtcdVersion> to) implements PlanStep {}

    /// Moves a member's data and member record into quarantine. Nothing is deleted.
    @JsonTypeName("QuarantineData")
    record QuarantineData(String host, String member, String reason) implements PlanStep {
        /// The reason for data that an in-place restore has replaced.
        public static final String BEFORE_RESTORE = "before-restore";

        /// The reason for such data if the restore could not stop its member, which may have
        /// accepted more writes.
        public static final String RETURNED = BEFORE_RESTORE + "-returned";
    }

    /// A step that changes certificates, but no process and no member.
    sealed interface CertificateStep extends PlanStep {}

    /// Enters a phase of a CA rotation, which changes the files in the state directory.
    ///
    /// @param caDirectory see [Intent.RotateCa]
    @JsonTypeName("EnterCaPhase")
    record EnterCaPhase(CaRotation.Phase phase, Optional<String> caDirectory)
            implements CertificateStep {}

    /// Issues a member's certificates and installs them on its host, without a restart.
    @JsonTypeName("RenewCertificates")
    record RenewCertificates(String host, String member) implements CertificateStep {}

    @JsonTypeName("RenewOwnCertificate")
    record RenewOwnCertificate() implements CertificateStep {}

    /// Determines how a starting member finds the rest of the cluster.
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
    sealed interface StartMode {
        /// The first start in a new cluster. No other mode sets `--initial-cluster-state=new`.
        @JsonTypeName("Bootstrap")
        record Bootstrap(Incarnation incarnation, List<Peer> peers) implements StartMode {
            public Bootstrap {
                peers = List.copyOf(peers);
            }
        }

        /// The first start of a learner. The peers must match the current member list, or etcd
        /// refuses to start (`membership/cluster.go`, ValidateClusterAndAssignIDs).
        @JsonTypeName("Join")
        record Join(List<Peer> peers) implements StartMode {
            public Join {
                peers = List.copyOf(peers);
            }
        }

        /// A start from the member's existing data, which contains the member list.
        @JsonTypeName("Resume")
        record Resume() implements StartMode {}

        /// A start like [Resume], but with these settings instead of the member's version and the
        /// spec's flags.
        @JsonTypeName("Change")
        record Change(MemberSettings settings) implements StartMode {}
    }

    /// One entry of `--initial-cluster`.
    record Peer(String member, String peerUrl) {}

    /// Returns whether this step compares the leader's data with that of the other voters.
    default boolean comparesLeader() {
        return this instanceof CompareData comparison && comparison.otherId().equals(MemberId.NONE);
    }

    /// Returns whether this step changes the member list.
    default boolean changesMembership() {
        return switch (this) {
            case AddLearner _, PromoteLearner _, RemoveMember _ -> true;
            case PrepareHost _,
                    PrepareHostForRestore _,
                    InstallRestoredData _,
                    StartMember _,
                    RecordMemberId _,
                    StopMember _,
                    SetDowngrade _,
                    MoveLeader _,
                    PlanStep.CertificateStep _,
                    DatabaseStep _,
                    QuarantineData _ ->
                    false;
        };
    }

    /// Describes the step in the imperative, for plans, errors and the history: `start prod-2 on
    /// h2`.
    default String summary() {
        return switch (this) {
            case PrepareHost step ->
                    "prepare host %2$s for %1$s".formatted(step.member(), step.host());
            case PrepareHostForRestore step ->
                    "prepare host %2$s for the restored data of %1$s"
                            .formatted(step.member(), step.host());
            case InstallRestoredData step ->
                    "install the restored data of %s on %s".formatted(step.member(), step.host());
            case SetDowngrade step ->
                    step.to()
                            .map(to -> "enable the downgrade to etcd " + to)
                            .orElse("cancel the downgrade");
            case StartMember(var host, var member, StartMode.Change(var settings)) ->
                    "start %s on %s with etcd %s".formatted(member, host, settings.version());
            case StartMember step -> "start %s on %s".formatted(step.member(), step.host());
            case RecordMemberId step ->
                    "record the member ID of %s (%s)".formatted(step.member(), step.id());
            case StopMember step -> "stop %s on %s".formatted(step.member(), step.host());
            case AddLearner step ->
                    "add %s on %s as a learner".formatted(step.member(), step.host());
            case PromoteLearner step -> "promote %s to voter".formatted(step.member());
            case RemoveMember step -> "remove %s (ID %s)".formatted(step.member(), step.id());
            case Compact step -> "compact the history to revision " + step.revision();
            case Defragment step -> "defragment " + step.member();
            case DisarmAlarm _ -> "disarm the NOSPACE alarm";
            case CompareData step ->
                    "compare the data of %s with %s".formatted(step.member(), step.other());
            case MoveLeader step -> "transfer leadership to %s".formatted(step.member());
            case RenewOwnCertificate _ -> "renew Quorate's client certificate";
            case RenewCertificates step -> "renew the certificates of " + step.member();
            case EnterCaPhase step ->
                    switch (step.phase()) {
                        case STARTING ->
                                (step.caDirectory().isPresent() ? "import" : "create")
                                        + " the new CAs and add them to the trusted CAs";
                        case STARTED -> "enable the new client CA";
                        case SWITCHING -> "switch to the new CAs";
                        case FINISHING -> "remove the old CAs from the trusted CAs";
                        case ROLLING_BACK -> "remove the new CAs from the trusted CAs";
                        case NONE -> "end the CA rotation";
                    };
            case QuarantineData step ->
                    "quarantine the data of %s on %s".formatted(step.member(), step.host());
        };
    }

    /// Describes the step after it has succeeded, as a line of output: `Started prod-2`.
    default String completed() {
        return switch (this) {
            case PrepareHost step ->
                    "Prepared host %s for %s".formatted(step.host(), step.member());
            case PrepareHostForRestore step ->
                    "Prepared host %s for %s".formatted(step.host(), step.member());
            case InstallRestoredData step -> "Installed the restored data of " + step.member();
            case SetDowngrade step ->
                    step.to()
                            .map(to -> "Enabled the downgrade to etcd " + to)
                            .orElse("Canceled the downgrade");
            case StartMember(_, var member, StartMode.Change(var settings)) ->
                    "Started %s with etcd %s".formatted(member, settings.version());
            case StartMember step -> "Started " + step.member();
            case RecordMemberId step ->
                    "Member %s is healthy (ID %s)".formatted(step.member(), step.id());
            case StopMember step -> "Stopped " + step.member();
            case AddLearner step ->
                    "Added %s as a learner on host %s".formatted(step.member(), step.host());
            case PromoteLearner step -> "Promoted %s to voter".formatted(step.member());
            case RemoveMember step -> "Removed %s (ID %s)".formatted(step.member(), step.id());
            case Compact step -> "Compacted the history to revision " + step.revision();
            case Defragment step -> "Defragmented " + step.member();
            case DisarmAlarm _ -> "Disarmed the NOSPACE alarm";
            case CompareData step ->
                    "Compared the HashKV of %s with %s".formatted(step.member(), step.other());
            case MoveLeader step -> "Transferred leadership to " + step.member();
            case RenewOwnCertificate _ -> "Renewed Quorate's client certificate";
            case RenewCertificates step -> "Renewed the certificates of " + step.member();
            case EnterCaPhase step ->
                    switch (step.phase()) {
                        case STARTING ->
                                (step.caDirectory().isPresent() ? "Imported" : "Created")
                                        + " the new CAs and added them to the trusted CAs";
                        case STARTED -> "Enabled the new client CA";
                        case SWITCHING -> "Switched to the new CAs";
                        case FINISHING -> "Removed the old CAs from the trusted CAs";
                        case ROLLING_BACK -> "Removed the new CAs from the trusted CAs";
                        case NONE -> "Ended the CA rotation";
                    };
            case QuarantineData step ->
                    "Quarantined the data of %s on host %s".formatted(step.member(), step.host());
        };
    }
}
