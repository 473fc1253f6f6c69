package dev.quorate.manager.observe;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The observed state of one host in the spec.
///
/// @param reachable whether the host could be inspected. If not, `dataOwner` and `runningSince` are
///   meaningless, and `data` only distinguishes an unreadable disk from an unreachable host.
/// @param runningSince the start time of the member's process; empty if none is running
/// @param exitCause the cause of the member's exit according to its log, or the reason why
///   inspection failed
/// @param probe the result of probing the client endpoint
/// @param diagnostics further diagnostics
public record HostView(
        HostSpec spec,
        boolean reachable,
        Optional<DataOwner> dataOwner,
        Optional<Instant> runningSince,
        Data data,
        Optional<ExitCause> exitCause,
        ProbeResult probe,
        Diagnostics diagnostics) {
    public HostView(
            HostSpec spec,
            boolean reachable,
            Optional<DataOwner> dataOwner,
            Optional<Instant> runningSince,
            Data data,
            Optional<ExitCause> exitCause,
            ProbeResult probe) {
        this(spec, reachable, dataOwner, runningSince, data, exitCause, probe, Diagnostics.NONE);
    }

    /// Returns a host without data or a process.
    public static HostView empty(HostSpec spec) {
        return new HostView(
                spec,
                true,
                Optional.empty(),
                Optional.empty(),
                Data.NONE,
                Optional.empty(),
                new ProbeResult.NoResponse("not running"));
    }

    /// Diagnostics that distinguish real from apparent data loss and detect configuration drift.
    ///
    /// @param logEnd the last index in the member's Raft log; empty once the member has run for a
    ///   while
    /// @param otherVolume a message if the data directory is known not to be on the volume where
    ///   the member joined, otherwise empty
    /// @param drift one message per difference between the actual and the expected flags
    /// @param freeBytes the free space on the data volume; empty if unknown
    /// @param readOnly whether a stopped member's directory is read-only
    /// @param restarts the automatic restarts by systemd that this process has observed in the last
    ///   minutes
    /// @param token of the last manager that has changed or claimed the host
    /// @param returned the quarantine directories of members that have outlived an in-place restore
    /// @param files the data files
    /// @param node present for a node of an adopted cluster
    public record Diagnostics(
            OptionalLong logEnd,
            String otherVolume,
            List<String> drift,
            OptionalLong freeBytes,
            boolean readOnly,
            int restarts,
            Optional<FencingToken> token,
            List<String> returned,
            DataFiles files,
            Optional<NodeView> node) {
        public static final Diagnostics NONE = new Diagnostics(OptionalLong.empty(), "", List.of());

        public Diagnostics(OptionalLong logEnd, String otherVolume, List<String> drift) {
            this(logEnd, otherVolume, drift, OptionalLong.empty(), false);
        }

        public Diagnostics(
                OptionalLong logEnd,
                String otherVolume,
                List<String> drift,
                OptionalLong freeBytes,
                boolean readOnly) {
            this(
                    logEnd,
                    otherVolume,
                    drift,
                    freeBytes,
                    readOnly,
                    0,
                    Optional.empty(),
                    List.of(),
                    DataFiles.NONE,
                    Optional.empty());
        }

        public Diagnostics {
            drift = List.copyOf(drift);
            returned = List.copyOf(returned);
        }
    }

    /// The state of a data directory.
    public enum Data {
        NONE,
        PRESENT,
        PARTIAL,
        UNREADABLE
    }

    /// The cause of a process's exit, according to its last log lines or its files.
    ///
    /// @param corrupt whether the data is corrupt, so that a restart cannot help
    /// @param beforeData whether the process exited before it could write any data
    /// @param removed whether etcd has reported that the member was removed from the cluster
    /// @param text the cause and the evidence, on one line
    /// @param sshRemedy present if the host answered, but the SSH login failed
    public record ExitCause(
            boolean corrupt,
            boolean beforeData,
            boolean diskFull,
            boolean removed,
            String text,
            Optional<Remedy> sshRemedy) {
        public ExitCause(boolean corrupt, boolean beforeData, String text) {
            this(corrupt, beforeData, false, false, text, Optional.empty());
        }

        public static ExitCause ofFullDisk(String text) {
            return new ExitCause(false, false, true, false, text, Optional.empty());
        }

        public static ExitCause ofRemoval(String text) {
            return new ExitCause(false, false, false, true, text, Optional.empty());
        }
    }

    /// Returns the steps that fix the SSH login, if the host answered but the login failed.
    public Optional<Remedy> sshRemedy() {
        return exitCause.flatMap(ExitCause::sshRemedy);
    }

    /// Returns whether the data volume has no room for another WAL segment, for which etcd
    /// preallocates 64 MB (`server/storage/wal/wal.go`, SegmentSizeBytes).
    public boolean diskFull() {
        return diagnostics.freeBytes().orElse(Long.MAX_VALUE) < 64L << 20;
    }

    /// Returns whether the member's own exit message says that it was removed from the cluster.
    public boolean exitedAsRemoved() {
        return exitCause.filter(ExitCause::removed).isPresent();
    }

    public HostView withExitCause(ExitCause cause) {
        return new HostView(
                spec,
                reachable,
                dataOwner,
                runningSince,
                data,
                Optional.of(cause),
                probe,
                diagnostics);
    }

    public HostView withProbe(ProbeResult result) {
        return new HostView(
                spec, reachable, dataOwner, runningSince, data, exitCause, result, diagnostics);
    }

    /// Returns a copy for a host whose recorded member was removed and replaced by `another`, whose
    /// ID has not been recorded yet.
    HostView withMember(MemberId another) {
        return new HostView(
                spec,
                reachable,
                dataOwner.map(recorded -> recorded.as(another)),
                runningSince,
                data,
                exitCause,
                probe,
                diagnostics);
    }

    /// Returns a copy for a host that has another member's data, so that the state of its own
    /// member's data is unknown.
    HostView withMisplacedData(String whose) {
        return new HostView(
                spec,
                reachable,
                dataOwner.map(recorded -> recorded.misplaced(whose)),
                runningSince,
                data,
                exitCause,
                probe,
                diagnostics);
    }

    /// Returns whether a process is running while its data is not yet created, deleted or
    /// unreadable.
    public boolean runsWithoutData() {
        return running() && data != Data.PRESENT;
    }

    /// Returns whether the host has a member that an in-place restore has replaced.
    public boolean superseded() {
        return dataOwner.filter(owner -> owner.stage() == DataOwner.Stage.SUPERSEDED).isPresent();
    }

    /// Returns whether the host has a member of an in-place restore that the manager does not know.
    public boolean fromLaterRestore() {
        return dataOwner.filter(owner -> owner.stage() == DataOwner.Stage.LATER).isPresent();
    }

    /// Returns whether the host has a current or a superseded member of this cluster.
    public boolean owned() {
        return superseded() || dataOwner.filter(DataOwner::ours).isPresent();
    }

    /// Returns the host as it appears once an in-place restore has begun.
    public HostView afterRestoreBegins() {
        return new HostView(
                spec,
                reachable,
                dataOwner.map(owner -> owner.ours() ? owner.asSuperseded() : owner),
                runningSince,
                data,
                exitCause,
                new ProbeResult.NoResponse("superseded"),
                diagnostics);
    }

    public Optional<NodeView> node() {
        return diagnostics.node();
    }

    /// @throws java.util.NoSuchElementException if the cluster is managed
    public NodeView requireNode() {
        return node().orElseThrow();
    }

    public HostView withNode(NodeView node) {
        var changed =
                new Diagnostics(
                        diagnostics.logEnd,
                        diagnostics.otherVolume,
                        diagnostics.drift,
                        diagnostics.freeBytes,
                        diagnostics.readOnly,
                        diagnostics.restarts,
                        diagnostics.token,
                        diagnostics.returned,
                        diagnostics.files,
                        Optional.of(node));
        return new HostView(
                spec, reachable, dataOwner, runningSince, data, exitCause, probe, changed);
    }

    /// Returns the URL that identifies this host in etcd's member list.
    public String peerUrl() {
        return node().isPresent() ? requireNode().peerUrl() : spec.peerUrl();
    }

    /// Returns whether the log on a node is that of this member.
    public boolean hasLogOf(MemberId member) {
        return dataOwner.flatMap(DataOwner::id).equals(Optional.of(member));
    }

    /// Returns whether etcd runs, or the owner of an adopted cluster could start it at any time.
    public boolean mayRun() {
        return running() || node().filter(node -> !node.blocked()).isPresent();
    }

    public String name() {
        return spec.name();
    }

    /// Returns the name of an adopted host for messages, such as `node cp1` or `pod etcd-0`.
    public String label() {
        return requireNode().kind() + " " + name();
    }

    public boolean running() {
        return runningSince.isPresent();
    }

    /// Returns whether the host may be up although it cannot be inspected, as when its disk hangs
    /// or SSH is refused. No data is known to be lost.
    public boolean unreadable() {
        return !reachable && data == Data.UNREADABLE;
    }

    /// Returns the reason why the host could not be inspected.
    public String inspectionError() {
        return exitCause.map(ExitCause::text).orElse(Host.INSPECTION_TIMED_OUT);
    }

    /// Returns whether the inspection began, and did not end. The disk may hang, or the host may be
    /// busy.
    public boolean inspectionTimedOut() {
        return unreadable()
                && List.of(Host.INSPECTION_TIMED_OUT, Host.DISK_HANGS).contains(inspectionError());
    }

    /// Returns whether the host has no member record, data or process.
    public boolean isEmpty() {
        return reachable && dataOwner.isEmpty() && data == Data.NONE && !running();
    }

    /// Returns whether the host is empty, is still wanted, and no other cluster's etcd uses its
    /// port.
    public boolean vacant() {
        return isEmpty() && foreignCluster().isEmpty() && !spec.draining();
    }

    /// Returns whether data on the host can be quarantined. That fails on an unreadable disk and on
    /// one that is mounted read-only, as after an I/O error.
    public boolean clearable() {
        return data != Data.UNREADABLE && !diagnostics.readOnly();
    }

    /// Returns whether a new member can use the host after its current member is removed.
    public boolean reusable() {
        return foreignCluster().isEmpty()
                && !spec.draining()
                && (isEmpty()
                        || (reachable
                                && clearable()
                                && dataOwner.filter(record -> !record.isForeign()).isPresent()));
    }

    /// Returns the foreign cluster that responds on this host's endpoint, if any.
    public Optional<ProbeResult.ForeignCluster> foreignCluster() {
        return probe instanceof ProbeResult.ForeignCluster other
                ? Optional.of(other)
                : Optional.empty();
    }

    /// Returns whether an etcd responds on this host's endpoint, whichever cluster it belongs to.
    public boolean anyEtcdResponds() {
        return !(probe instanceof ProbeResult.NoResponse)
                || probe.equals(ProbeResult.unidentified());
    }

    /// Returns whether the endpoint is known to belong to the current cluster, even if it is down.
    public boolean hasCurrentEndpoint() {
        return answered().isPresent() || (owned() && !superseded() && foreignCluster().isEmpty());
    }

    /// Returns why the client endpoint did not respond, if it did not.
    public Optional<Problem> probeError() {
        return probe instanceof ProbeResult.NoResponse(var reason, var _)
                ? Optional.of(new Problem(reason))
                : Optional.empty();
    }

    /// Returns the etcd version that the member reports.
    public Optional<EtcdVersion> version() {
        return answered().flatMap(status -> EtcdVersion.reported(status.version()));
    }

    /// Returns the drift of the command line, which a restart resolves, without that of the systemd
    /// unit.
    public List<String> flagDrift() {
        return diagnostics.drift().stream()
                .filter(difference -> difference.startsWith("--"))
                .toList();
    }

    public Optional<ProbeResult.Answered> answered() {
        return probe instanceof ProbeResult.Answered result
                ? Optional.of(result)
                : Optional.empty();
    }

    /// Returns the size of the member's database and log, or 0 if it is unknown.
    public long dataBytes() {
        return diagnostics.files().bytes();
    }
}
